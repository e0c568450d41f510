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

    /// <inheritdoc cref="KeyValueClient.PutAsync"/>
    public static Task<WriteResult> PutAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.PutExpiringAsync"/>
    public static Task<WriteResult> PutExpiringAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan timeToLive,
        CancellationToken cancellation, Precondition condition = default, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutExpiringAsync(key, value, timeToLive, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.DeleteAsync"/>
    public static Task<WriteResult> DeleteAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.DeleteAsync(key, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.CompareAndSetAsync"/>
    public static Task<WriteResult> CompareAndSetAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> value,
        CancellationToken cancellation, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.CompareAndSetAsync(key, expected, value, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.IncrementAsync"/>
    public static Task<IncrementResult> IncrementAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, long delta = 1,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.IncrementAsync(key, delta, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetAsync"/>
    public static Task<GetResult> GetAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetWithExpiryAsync"/>
    public static Task<GetResult> GetWithExpiryAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetWithExpiryAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.ScanAsync"/>
    public static Task<ScanPage> ScanAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> prefix, CancellationToken cancellation, ReadOnlyMemory<byte> after = default,
        int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.ScanAsync(prefix, after, limit, keysOnly, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetRecentAsync"/>
    public static Task<GetResult> GetRecentAsync(
        this KeyValueClient client, ReadOnlyMemory<byte> key, ReadMode mode, CancellationToken cancellation, long atLeast = 0,
        TimeSpan? maxAge = null, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetRecentAsync(key.ToArray(), mode, atLeast, maxAge, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.CommitAsync"/>
    public static Task<TransactionResult> CommitAsync(
        this KeyValueClient client, KeyValueTransaction transaction, CancellationToken cancellation, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.CommitAsync(transaction, token.ToArray(), timeout), cancellation);

    private static OperationFailedException NotHeld(string condition, long revision) => OperationFailedException.OfRequest(
        Outcome.Failed, $"{condition} does not hold, and the key {(revision == 0 ? "does not exist" : $"has revision {revision}")}");
}
