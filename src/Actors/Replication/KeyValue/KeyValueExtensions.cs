using Actors.Replication.Operations;

namespace Actors.Replication.KeyValue;

/// <summary>The calls of a <see cref="KeyValueClient"/> with a cancellation token, and the check of their results.</summary>
/// <remarks>A cancellation ends the waiting. A command that was already sent may still be applied.</remarks>
public static class KeyValueExtensions
{
    /// <summary>Returns the result, or throws when the request or its condition has failed. A missing key is no failure.</summary>
    /// <exception cref="OperationFailedException">It has the outcome, which is <see cref="Outcome.Failed"/> for a condition.</exception>
    public static T EnsureSuccess<T>(this T result) where T : KeyValueResult => result switch
    {
        { Outcome: not Outcome.Ok } => throw OperationFailedException.OfRequest(result.Outcome, result.Error),
        WriteResult { ConditionFailed: true } write => throw NotHeld("its condition", write.Revision),
        TransactionResult { FailedCondition: { } failed } transaction => throw NotHeld($"its condition {failed}", transaction.Revision),
        _ => result,
    };

    /// <summary>Returns the write, or throws when its condition has failed.</summary>
    /// <exception cref="OperationFailedException">It has the outcome <see cref="Outcome.Failed"/>.</exception>
    public static KeyWrite EnsureSuccess(this KeyWrite write) =>
        write.ConditionFailed ? throw NotHeld("its condition", write.Revision) : write;

    /// <summary>Returns the commit, or throws when one of its conditions has failed.</summary>
    /// <inheritdoc cref="EnsureSuccess(KeyWrite)" path="/exception"/>
    public static TransactionCommit EnsureSuccess(this TransactionCommit commit) =>
        commit.FailedCondition is { } failed ? throw NotHeld($"its condition {failed}", commit.Revision) : commit;

    /// <inheritdoc cref="KeyValueClient.PutAsync"/>
    public static Task<KeyWrite> PutAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryPutAsync"/>
    public static Task<WriteResult> TryPutAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryPutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.PutExpiringAsync"/>
    public static Task<KeyWrite> PutExpiringAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan timeToLive,
        CancellationToken cancellation, Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutExpiringAsync(key, value, timeToLive, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryPutExpiringAsync"/>
    public static Task<WriteResult> TryPutExpiringAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan timeToLive,
        CancellationToken cancellation, Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryPutExpiringAsync(key, value, timeToLive, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.DeleteAsync"/>
    public static Task<KeyWrite> DeleteAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.DeleteAsync(key, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryDeleteAsync"/>
    public static Task<WriteResult> TryDeleteAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryDeleteAsync(key, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.CompareAndSetAsync"/>
    public static Task<KeyWrite> CompareAndSetAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> value,
        CancellationToken cancellation, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.CompareAndSetAsync(key, expected, value, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryCompareAndSetAsync"/>
    public static Task<WriteResult> TryCompareAndSetAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> value,
        CancellationToken cancellation, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryCompareAndSetAsync(key, expected, value, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.IncrementAsync"/>
    public static Task<KeyIncrement> IncrementAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, long delta = 1,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.IncrementAsync(key, delta, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryIncrementAsync"/>
    public static Task<IncrementResult> TryIncrementAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, long delta = 1,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryIncrementAsync(key, delta, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetAsync"/>
    public static Task<KeyRead> GetAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryGetAsync"/>
    public static Task<GetResult> TryGetAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryGetAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetWithExpiryAsync"/>
    public static Task<KeyRead> GetWithExpiryAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetWithExpiryAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryGetWithExpiryAsync"/>
    public static Task<GetResult> TryGetWithExpiryAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryGetWithExpiryAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.ScanAsync"/>
    public static Task<KeyPage> ScanAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> prefix, CancellationToken cancellation, ReadOnlyMemory<byte> after = default,
        int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.ScanAsync(prefix, after, limit, keysOnly, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryScanAsync"/>
    public static Task<ScanPage> TryScanAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> prefix, CancellationToken cancellation, ReadOnlyMemory<byte> after = default,
        int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryScanAsync(prefix, after, limit, keysOnly, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetRecentAsync"/>
    public static Task<KeyRead> GetRecentAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadMode mode, CancellationToken cancellation, long atLeast = 0,
        TimeSpan? maxAge = null, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetRecentAsync(key.ToArray(), mode, atLeast, maxAge, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryGetRecentAsync"/>
    public static Task<GetResult> TryGetRecentAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadMode mode, CancellationToken cancellation, long atLeast = 0,
        TimeSpan? maxAge = null, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryGetRecentAsync(key.ToArray(), mode, atLeast, maxAge, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.CommitAsync"/>
    public static Task<TransactionCommit> CommitAsync(
        this KeyValueClient client, KeyValueTransaction transaction, CancellationToken cancellation, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.CommitAsync(transaction, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryCommitAsync"/>
    public static Task<TransactionResult> TryCommitAsync(
        this KeyValueClient client, KeyValueTransaction transaction, CancellationToken cancellation, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryCommitAsync(transaction, token.ToArray(), timeout), cancellation);

    private static OperationFailedException NotHeld(string condition, long revision) => OperationFailedException.OfRequest(
        Outcome.Failed, $"{condition} does not hold, and the key {(revision == 0 ? "does not exist" : $"has revision {revision}")}");
}
