using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Actors.Storage;

/// <summary>Creates files and folders that survive a power failure.</summary>
/// <remarks>A new or renamed file is durable only after its folder is synced, and .NET cannot sync folders.</remarks>
internal static partial class Durable
{
    public static void WriteFile(string path, ReadOnlySpan<byte> content)
    {
        using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None);
        file.Write(content);
        Sync(file);
    }

    /// <summary>Makes all writes to the file durable.</summary>
    /// <remarks>.NET's own methods for this return normally when <c>fsync</c> fails. So nothing else in the product calls them.</remarks>
    /// <exception cref="IOException">The writes may be lost.</exception>
    public static void Sync(FileStream file)
    {
        file.Flush();
        Sync(file.SafeFileHandle, file.Name);
    }

    /// <inheritdoc cref="Sync(FileStream)"/>
    public static void Sync(SafeFileHandle file, string path)
    {
        if (!OperatingSystem.IsWindows() && Fsync(file) != 0)
            throw Failed("fsync", path);
        if (!OperatingSystem.IsLinux())
            RandomAccess.FlushToDisk(file);     // on macOS, only this call also empties the cache of the disk
    }

    /// <summary>Writes a new file in the place of an old one. A crash leaves one of the two.</summary>
    public static void ReplaceFile(string path, ReadOnlySpan<byte> content)
    {
        WriteFile(path + ".new", content);
        File.Move(path + ".new", path, overwrite: true);
        SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Opens a file. Each write to it is durable when it returns.</summary>
    public static SafeFileHandle OpenSynced(string path)
    {
        const int ReadWrite = 2, DataSync = 0x1000, CloseOnExec = 0x80000;      // on Linux
        if (!OperatingSystem.IsLinux())
            return File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, FileOptions.WriteThrough);
        var descriptor = Open(path, ReadWrite | DataSync | CloseOnExec);
        return descriptor < 0 ? throw Failed("open", path) : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>Creates the folder and its missing parent folders. Only the owner can read them.</summary>
    public static void CreateDirectory(string path)
    {
        if (Directory.Exists(path) || Path.GetDirectoryName(path) is not { } parent)
            return;
        CreateDirectory(parent);
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        SyncDirectory(parent);
    }

    /// <summary>Renames a folder inside its parent.</summary>
    public static void RenameDirectory(string from, string to)
    {
        Directory.Move(from, to);
        SyncDirectory(Path.GetDirectoryName(to)!);
    }

    public static void SyncDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
            return;     // NTFS journals its folders, and there is no call to sync one
        var descriptor = Open(path, 0);
        if (descriptor < 0)
            throw Failed("open", path);
        using var folder = new SafeFileHandle(descriptor, ownsHandle: true);
        if (Fsync(folder) != 0)
            throw Failed("fsync", path);
    }

    private static IOException Failed(string call, string path) => new($"{call} of {path}: {new Win32Exception(Marshal.GetLastPInvokeError()).Message}");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(SafeFileHandle file);
}
