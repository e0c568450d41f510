using Actors.Replication.Operations;

namespace Actors.Replication.KeyValue;

public sealed partial class KeyValueClient
{
    /// <inheritdoc cref="TryPutAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyWrite> PutAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, Precondition condition = default, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        new(await TryPutAsync(key, value, condition, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryDeleteAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyWrite> DeleteAsync(
        ReadOnlyMemory<byte> key, Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        new(await TryDeleteAsync(key, condition, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryCompareAndSetAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyWrite> CompareAndSetAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        new(await TryCompareAndSetAsync(key, expected, value, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryIncrementAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyIncrement> IncrementAsync(
        ReadOnlyMemory<byte> key, long delta = 1, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        new(await TryIncrementAsync(key, delta, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryGetAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyRead> GetAsync(ReadOnlyMemory<byte> key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        new(await TryGetAsync(key, mode, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryGetRecentAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyRead> GetRecentAsync(
        ReadOnlyMemory<byte> key, ReadMode mode, long atLeast = 0, TimeSpan? maxAge = null, TimeSpan? timeout = null) =>
        new(await TryGetRecentAsync(key, mode, atLeast, maxAge, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryScanAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyPage> ScanAsync(
        ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> after = default, int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false,
        ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        new(await TryScanAsync(prefix, after, limit, keysOnly, mode, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryCommitAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<TransactionCommit> CommitAsync(
        KeyValueTransaction transaction, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        new(await TryCommitAsync(transaction, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryPutExpiringAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyWrite> PutExpiringAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan timeToLive, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        new(await TryPutExpiringAsync(key, value, timeToLive, condition, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryGetWithExpiryAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyRead> GetWithExpiryAsync(
        ReadOnlyMemory<byte> key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        new(await TryGetWithExpiryAsync(key, mode, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryDeletePrefixAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<long> DeletePrefixAsync(ReadOnlyMemory<byte> prefix, CancellationToken cancellation = default) =>
        (await TryDeletePrefixAsync(prefix, cancellation).ConfigureAwait(false)).EnsureSuccess().Deleted;
}
