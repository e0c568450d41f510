namespace Actors.HttpCache;

/// <summary>Purges with a cancellation token. It ends the waiting for the disk, and takes no purge back.</summary>
public static class HttpCachePurgeExtensions
{
    /// <inheritdoc cref="HttpCachePurge.PurgeAsync"/>
    public static Task<int> PurgeAsync(this HttpCachePurge purge, string target, CancellationToken cancellation, bool soft = false) =>
        purge.PurgeAllAsync([target], cancellation, soft);

    /// <inheritdoc cref="HttpCachePurge.PurgeAllAsync"/>
    public static Task<int> PurgeAllAsync(
        this HttpCachePurge purge, IReadOnlyList<string> targets, CancellationToken cancellation, bool soft = false) =>
        cancellation.IsCancellationRequested
            ? Task.FromCanceled<int>(cancellation)
            : purge.PurgeAllAsync(targets, soft).WaitAsync(cancellation);
}
