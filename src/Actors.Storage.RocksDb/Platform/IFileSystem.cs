using Microsoft.Win32.SafeHandles;

namespace Actors.Storage.Platform;

/// <summary>The work with files that differs between operating systems.</summary>
internal interface IFileSystem
{
    static IFileSystem Local { get; } = OperatingSystem.IsWindows() ? new WindowsFileSystem() : new UnixFileSystem();

    /// <summary>False when a rename over a file fails while someone reads that file.</summary>
    bool ReplacesOpenFiles { get; }

    /// <summary>Returns when the disk has all writes to the file, and not only in its cache.</summary>
    void Sync(SafeFileHandle file, string path);

    /// <summary>Makes the names in a folder durable.</summary>
    void SyncDirectory(string path);

    /// <summary>Opens a file for reads and for <see cref="WriteSynced"/>. It can be renamed while it is open.</summary>
    SafeFileHandle OpenSynced(string path);

    /// <summary>Writes to a file from <see cref="OpenSynced"/>. The bytes are durable when the call returns.</summary>
    void WriteSynced(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset);

    /// <summary>Renames a file or a folder. A file replaces an existing one.</summary>
    void Rename(string from, string to);

    /// <summary>Creates a folder that other users cannot read.</summary>
    void CreatePrivateDirectory(string path);

    /// <summary>Creates a file without a buffer. Other users cannot read it, if its folder is private too.</summary>
    FileStream CreatePrivateFile(string path);

    /// <summary>False when the attributes of a file show that its owner cannot read it now.</summary>
    bool IsReadable(FileInfo file);

    /// <summary>True when the disk or the user's quota is full.</summary>
    bool IsFull(IOException failure);

    /// <summary>The bytes of the volume that holds a folder, as far as this user may use them. Null when they are not known.</summary>
    (long Free, long Total)? SpaceOf(string folder);

    /// <summary>True when the file is already open with <see cref="FileShare.None"/>.</summary>
    bool IsLocked(IOException failure);
}
