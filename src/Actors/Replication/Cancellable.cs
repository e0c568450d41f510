namespace Actors.Replication;

/// <summary>The meaning of a cancellation token for a request that cannot be taken back.</summary>
/// <remarks>The request outlives the waiting, and the caller may then reuse its buffers. So give the request copies of them.</remarks>
internal static class Cancellable
{
    /// <summary>Starts nothing when the token is already cancelled. A later cancellation ends only the waiting.</summary>
    public static Task<T> RunAsync<T>(Func<Task<T>> start, CancellationToken cancellation) =>
        cancellation.IsCancellationRequested ? Task.FromCanceled<T>(cancellation) : start().WaitAsync(cancellation);
}
