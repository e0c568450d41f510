using Actors.Backups;

namespace Actors.Hosting;

/// <summary>Replaces a target with wrong settings. The node reports the mistake only when it uses the target.</summary>
internal sealed class UnusableTarget(string why) : IBackupTarget
{
    public string Name => "correct the settings and restart the nodes";

    public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation) => Failure<bool>();

    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation) => Failure<byte[]?>();

    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) => Failure<IReadOnlyList<string>>();

    public Task DeleteAsync(string path, CancellationToken cancellation) => Failure<bool>();

    private Task<T> Failure<T>() => Task.FromException<T>(new IOException(why));
}
