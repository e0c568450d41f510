using System.Runtime.CompilerServices;

namespace Actors.Replication.KeyValue;

// Without the lower priority, a call that passes 'default' for an option would be ambiguous.
public static partial class KeyValueText
{
    /// <inheritdoc cref="KeyValueClient.PutAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> PutAsync(
        this KeyValueClient client, string key, string value, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.PutAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> PutAsync(
        this KeyValueClient client, string key, ReadOnlyMemory<byte> value, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.PutExpiringAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> PutExpiringAsync(
        this KeyValueClient client, string key, string value, TimeSpan timeToLive, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutExpiringAsync(key, value, timeToLive, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.DeleteAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> DeleteAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.DeleteAsync(key, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.CompareAndSetAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> CompareAndSetAsync(
        this KeyValueClient client, string key, string expected, string value, CancellationToken cancellation,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.CompareAndSetAsync(key, expected, value, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.IncrementAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<IncrementResult> IncrementAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, long delta = 1, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.IncrementAsync(key, delta, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<GetResult> GetAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetWithExpiryAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<GetResult> GetWithExpiryAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetWithExpiryAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.ScanAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<ScanPage> ScanAsync(
        this KeyValueClient client, string prefix, CancellationToken cancellation, string after = "",
        int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.ScanAsync(prefix, after, limit, keysOnly, mode, timeout), cancellation);
}
