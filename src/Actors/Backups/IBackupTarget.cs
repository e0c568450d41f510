namespace Actors.Backups;

/// <summary>A place for the files of backups, such as a folder or a bucket. It must be thread-safe.</summary>
/// <remarks>
/// A path has names of letters, digits, '-' and '.', with '/' between them. A failure is an <see cref="IOException"/> with one line.
/// </remarks>
public interface IBackupTarget
{
    /// <summary>Names the place in messages. It has no secrets.</summary>
    string Name { get; }

    /// <summary>Stores a whole file durably, or nothing. The content is valid only until the task ends.</summary>
    Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>Reads a file; null when it does not exist. A file above <paramref name="maxBytes"/> is a failure.</summary>
    Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation);

    /// <summary>The names of the files and folders directly in a folder; none when it does not exist. The top folder is "".</summary>
    Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation);

    /// <summary>Removes a file, if it exists.</summary>
    Task DeleteAsync(string path, CancellationToken cancellation);
}
