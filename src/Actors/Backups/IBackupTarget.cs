namespace Actors.Backups;

/// <summary>A place for the files of backups, such as a folder or a bucket. It must be thread-safe.</summary>
/// <remarks>
/// A path has names of letters, digits, '-' and '.', with '/' between them. A failure is an <see cref="IOException"/> with one line.
/// After a <see cref="TransientTargetException"/>, the request is tried again.
/// </remarks>
public interface IBackupTarget
{
    /// <summary>Names the place in messages. It has no secrets.</summary>
    string Name { get; }

    /// <summary>Stores or replaces a whole file durably, or does nothing. The content is valid only until the task ends.</summary>
    Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>Reads a file; null when it does not exist. A file above <paramref name="maxBytes"/> is a failure.</summary>
    Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation);

    /// <summary>The names of the files and folders directly in a folder; none when it does not exist. The top folder is "".</summary>
    Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation);

    /// <summary>As <see cref="ListAsync"/>, with sizes. The default knows no sizes, so each backup uploads all its chunks.</summary>
    async Task<IReadOnlyList<TargetEntry>> ListEntriesAsync(string folder, CancellationToken cancellation) =>
        [.. (await ListAsync(folder, cancellation).ConfigureAwait(false)).Select(name => new TargetEntry(name))];

    /// <summary>Removes a file, if it exists.</summary>
    Task DeleteAsync(string path, CancellationToken cancellation);

    /// <summary>Says in one line why removed files may stay for good, as in a bucket with versioning. By default null.</summary>
    Task<string?> WhyDeletedFilesStayAsync(CancellationToken cancellation) => Task.FromResult<string?>(null);
}

/// <summary>A file or folder in the listing of an <see cref="IBackupTarget"/>.</summary>
/// <param name="Name">Without its folder.</param>
/// <param name="Bytes">The size that a read would return. Null for a folder, and when it is unknown.</param>
/// <param name="IsReadable">False when a read would fail, as for an archived file.</param>
public sealed record TargetEntry(string Name, long? Bytes = null, bool IsReadable = true);

/// <summary>A failure of an <see cref="IBackupTarget"/> that may pass, such as a broken connection or a busy server.</summary>
public sealed class TransientTargetException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>The target works, but it cannot return this file.</summary>
internal sealed class UnreadableFileException(string message, Exception? inner = null) : IOException(message, inner);
