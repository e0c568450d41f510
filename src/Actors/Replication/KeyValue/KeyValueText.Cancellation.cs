using System.Runtime.CompilerServices;

namespace Actors.Replication.KeyValue;

// Without the lower priority, a call that passes 'default' for an option would be ambiguous.
public static partial class KeyValueText
{
    /// <inheritdoc cref="KeyValueClient.PutAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyWrite> PutAsync(
        this KeyValueClient client, string key, string value, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryPutAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> TryPutAsync(
        this KeyValueClient client, string key, string value, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryPutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.PutAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyWrite> PutAsync(
        this KeyValueClient client, string key, ReadOnlyMemory<byte> value, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryPutAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> TryPutAsync(
        this KeyValueClient client, string key, ReadOnlyMemory<byte> value, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryPutAsync(key, value, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.PutExpiringAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyWrite> PutExpiringAsync(
        this KeyValueClient client, string key, string value, TimeSpan timeToLive, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.PutExpiringAsync(key, value, timeToLive, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryPutExpiringAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> TryPutExpiringAsync(
        this KeyValueClient client, string key, string value, TimeSpan timeToLive, CancellationToken cancellation,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryPutExpiringAsync(key, value, timeToLive, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.DeleteAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyWrite> DeleteAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.DeleteAsync(key, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryDeleteAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> TryDeleteAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryDeleteAsync(key, condition, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.CompareAndSetAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyWrite> CompareAndSetAsync(
        this KeyValueClient client, string key, string expected, string value, CancellationToken cancellation,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.CompareAndSetAsync(key, expected, value, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryCompareAndSetAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<WriteResult> TryCompareAndSetAsync(
        this KeyValueClient client, string key, string expected, string value, CancellationToken cancellation,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryCompareAndSetAsync(key, expected, value, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.IncrementAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyIncrement> IncrementAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, long delta = 1, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.IncrementAsync(key, delta, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryIncrementAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<IncrementResult> TryIncrementAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, long delta = 1, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryIncrementAsync(key, delta, token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyRead> GetAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryGetAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<GetResult> TryGetAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryGetAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.GetWithExpiryAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyRead> GetWithExpiryAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.GetWithExpiryAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryGetWithExpiryAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<GetResult> TryGetWithExpiryAsync(
        this KeyValueClient client, string key, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryGetWithExpiryAsync(key, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.ScanAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<KeyPage> ScanAsync(
        this KeyValueClient client, string prefix, CancellationToken cancellation, string after = "",
        int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.ScanAsync(prefix, after, limit, keysOnly, mode, timeout), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryScanAsync"/>
    [OverloadResolutionPriority(-1)]
    public static Task<ScanPage> TryScanAsync(
        this KeyValueClient client, string prefix, CancellationToken cancellation, string after = "",
        int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => client.TryScanAsync(prefix, after, limit, keysOnly, mode, timeout), cancellation);
}
