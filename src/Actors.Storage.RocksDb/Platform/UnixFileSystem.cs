using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Actors.Storage.Platform;

/// <summary>Files on Linux and macOS.</summary>
/// <remarks>On macOS, <c>fsync</c> and <c>O_DSYNC</c> leave the data in the disk's cache. Only <c>F_FULLFSYNC</c> empties it.</remarks>
[UnsupportedOSPlatform("windows")]
internal sealed partial class UnixFileSystem : IFileSystem
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const int Interrupted = 4;      // EINTR
    private const int NoSpace = 28;         // ENOSPC

    public bool ReplacesOpenFiles => true;

    private static int OverQuota => OperatingSystem.IsLinux() ? 122 : 69;       // EDQUOT

    private static int WouldBlock => OperatingSystem.IsLinux() ? 11 : 35;       // EWOULDBLOCK

    public void Sync(SafeFileHandle file, string path)
    {
        while ((OperatingSystem.IsMacOS() ? FullSync(file) : Fsync(file)) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw Failed("fsync", path);
        }
    }

    public void SyncDirectory(string path)
    {
        using var folder = OpenHandle(path, 0);
        Sync(folder, path);
    }

    public SafeFileHandle OpenSynced(string path)
    {
        const int ReadWrite = 2, DataSync = 0x1000, CloseOnExec = 0x80000;      // on Linux, for x64 and ARM
        return OperatingSystem.IsLinux()
            ? OpenHandle(path, ReadWrite | DataSync | CloseOnExec)
            : File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
    }

    public void WriteSynced(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset)
    {
        RandomAccess.Write(file, bytes, offset);
        if (!OperatingSystem.IsLinux())
            Sync(file, "the written file");
    }

    public void Rename(string from, string to)
    {
        if (Directory.Exists(from))
            Directory.Move(from, to);
        else
            File.Move(from, to, overwrite: true);
    }

    public void CreatePrivateDirectory(string path) => Directory.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);

    public FileStream CreatePrivateFile(string path) => new(
        path, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0, UnixCreateMode = OwnerOnly });

    public bool IsReadable(FileInfo file) => file.UnixFileMode.HasFlag(UnixFileMode.UserRead);

    public bool IsFull(IOException failure) => failure.HResult == NoSpace || failure.HResult == OverQuota;

    public (long Free, long Total)? SpaceOf(string folder)
    {
        try
        {
            var volume = new DriveInfo(folder);
            return (volume.AvailableFreeSpace, volume.TotalSize);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public bool IsLocked(IOException failure) => failure.HResult == WouldBlock;

    // Some network file systems have only fsync. Any other failure is final, because a second call could hide a loss.
    private static int FullSync(SafeFileHandle file)
    {
        const int FullFsync = 51, Invalid = 22, NoSuchControl = 25, NotSupported = 45;
        var result = Control(file, FullFsync);
        return result != 0 && Marshal.GetLastPInvokeError() is Invalid or NoSuchControl or NotSupported ? Fsync(file) : result;
    }

    private static SafeFileHandle OpenHandle(string path, int flags) =>
        Open(path, flags) is >= 0 and var descriptor ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failed("open", path);

    private static IOException Failed(string call, string path) => new($"{call} of {path}: {Marshal.GetLastPInvokeErrorMessage()}");

    // Do not add the optional arguments of open and fcntl: macOS on ARM expects them on the stack, where .NET does not put them.
    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(SafeFileHandle file);
}
