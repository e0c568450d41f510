using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using Microsoft.Win32.SafeHandles;

namespace Actors.Storage.Platform;

/// <summary>Files on Windows.</summary>
[SupportedOSPlatform("windows")]
internal sealed partial class WindowsFileSystem : IFileSystem
{
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;
    private const string SharePrefix = @"\\?\UNC\";
    private const int RenameAttempts = 100;

    private static readonly TimeSpan RenamePause = TimeSpan.FromMilliseconds(20);

    private enum Error
    {
        InvalidFunction = 1,
        AccessDenied = 5,
        InvalidHandle = 6,
        SharingViolation = 32,
        HandleDiskFull = 39,
        NotSupported = 50,
        InvalidParameter = 87,
        DiskFull = 112,
        DiskQuotaExceeded = 1295,
    }

    public bool ReplacesOpenFiles => false;

    private static Error LastError => (Error)Marshal.GetLastPInvokeError();

    public void Sync(SafeFileHandle file, string path)
    {
        if (!FlushFileBuffers(file))
            throw Failed("sync", path);
    }

    // NTFS can flush a folder that the user may write to. Other file systems refuse, so renames are also written through.
    public void SyncDirectory(string path)
    {
        const uint Write = 0x4000_0000, OpenExisting = 3, BackupSemantics = 0x0200_0000;
        using var folder = CreateFile(Extended(path), Write, Shared, 0, OpenExisting, BackupSemantics, 0);
        if ((folder.IsInvalid || !FlushFileBuffers(folder)) && !IsRefusal(LastError))
            throw Failed("sync", path);
    }

    public SafeFileHandle OpenSynced(string path) => File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, Shared);

    // FileOptions.WriteThrough is not enough: many SATA disks keep such writes in their cache.
    public void WriteSynced(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset)
    {
        RandomAccess.Write(file, bytes, offset);
        Sync(file, "the written file");
    }

    // Virus scanners open new files for a moment, and a rename fails meanwhile.
    public void Rename(string from, string to)
    {
        const uint ReplaceExisting = 1, WriteThrough = 8;
        var flags = Directory.Exists(from) ? WriteThrough : WriteThrough | ReplaceExisting;
        for (var attempt = 1; !MoveFile(Extended(from), Extended(to), flags); attempt++)
        {
            if (attempt == RenameAttempts || LastError is not (Error.AccessDenied or Error.SharingViolation))
                throw Failed("rename", from);
            Thread.Sleep(RenamePause);
        }
    }

    // The owner, the system and the administrators get all rights. Files inherit them, and nothing is inherited from the parent.
    public void CreatePrivateDirectory(string path)
    {
        if (Extended(path).StartsWith(SharePrefix, StringComparison.Ordinal))
        {
            Directory.CreateDirectory(path);        // the server may know this user under another name, so the share's rights apply
            return;
        }

        using var owner = WindowsIdentity.GetCurrent();
        var rights = new DirectorySecurity();
        rights.SetSecurityDescriptorSddlForm(
            $"D:P(A;OICI;FA;;;{owner.User})(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)", AccessControlSections.Access);
        rights.CreateDirectory(path);
    }

    public FileStream CreatePrivateFile(string path) => new(path, FileMode.CreateNew, FileAccess.Write, FileShare.Read, bufferSize: 0);

    public bool IsReadable(FileInfo file) => !file.Attributes.HasFlag(FileAttributes.Offline);

    public bool IsFull(IOException failure) => ErrorOf(failure) is Error.DiskFull or Error.HandleDiskFull or Error.DiskQuotaExceeded;

    // DriveInfo knows neither shares nor volumes that are mounted in a folder.
    public (long Free, long Total)? SpaceOf(string folder) =>
        GetDiskFreeSpace(folder + Path.DirectorySeparatorChar, out var free, out var total, out _) ? (free, total) : null;

    public bool IsLocked(IOException failure) => ErrorOf(failure) is Error.SharingViolation;

    private static bool IsRefusal(Error error) => error is Error.InvalidFunction or Error.AccessDenied or Error.InvalidHandle
        or Error.SharingViolation or Error.NotSupported or Error.InvalidParameter;

    private static Error ErrorOf(IOException failure) => (Error)(failure.HResult & 0xFFFF);

    /// <summary>The form of a path that may have more than 260 characters.</summary>
    private static string Extended(string path) => Path.GetFullPath(path) switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] device => device,
        ['\\', '\\', .. var share] => SharePrefix + share,
        var local => @"\\?\" + local,
    };

    private static IOException Failed(string call, string path)
    {
        var code = Marshal.GetHRForLastWin32Error();
        return new IOException($"{call} of {path}: {Marshal.GetLastPInvokeErrorMessage()}", code);
    }

    [LibraryImport("kernel32.dll", EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFile(
        string path, uint access, FileShare share, nint security, uint disposition, uint flags, nint template);

    [LibraryImport("kernel32.dll", EntryPoint = "GetDiskFreeSpaceExW", StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetDiskFreeSpace(string folder, out long free, out long total, out long freeForAll);

    [LibraryImport("kernel32.dll", EntryPoint = "MoveFileExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool MoveFile(string from, string to, uint flags);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle file);
}
