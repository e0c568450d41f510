using System.Runtime.CompilerServices;
using Actors.Replication.Operations;

namespace Actors.Replication.KeyValue;

/// <summary>The client of a group that replicates a <see cref="KeyValueMachine"/>. Keys and values are bytes. <see cref="KeyValueText"/> adds methods for texts.</summary>
/// <remarks>
/// It may be used from several threads if the group may. A failed call throws an <see cref="OperationFailedException"/>, and its form
/// with <c>Try</c> returns the <see cref="Outcome"/> instead. A failed condition and a missing key are no failures. A request over
/// <see cref="KeyValueLimits"/> is not sent, and ends as <see cref="Outcome.TooLarge"/>. An empty key or a limit out of range ends as
/// <see cref="Outcome.Failed"/>.
/// </remarks>
/// <param name="group">The group's client.</param>
public sealed partial class KeyValueClient(IReplicatedGroup group)
{
    private readonly IReplicatedGroup _group = group ?? throw new ArgumentNullException(nameof(group));

    /// <inheritdoc cref="TryPutAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyWrite> PutAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, Precondition condition = default, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        new(await TryPutAsync(key, value, condition, token, timeout).ConfigureAwait(false));

    /// <summary>Sets a key to a value.</summary>
    /// <param name="key">1 to 1024 bytes.</param>
    /// <param name="value">0 to 65,536 bytes.</param>
    /// <param name="condition">What must be true of the key; nothing by default.</param>
    /// <param name="token">An idempotency token; see <see cref="IReplicatedGroup.TrySubmitAsync"/>.</param>
    /// <param name="timeout">Counted from now; null for the configured request time-out.</param>
    public async Task<WriteResult> TryPutAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Written(await SubmitAsync(new KeyValueCommand { Op = KeyValueOp.Put, Key = key.Span, Condition = condition, Value = value.Span }, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryDeleteAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyWrite> DeleteAsync(
        ReadOnlyMemory<byte> key, Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        new(await TryDeleteAsync(key, condition, token, timeout).ConfigureAwait(false));

    /// <summary>Removes a key. A missing key is not an error: the result then says that nothing changed.</summary>
    /// <inheritdoc cref="TryPutAsync"/>
    public async Task<WriteResult> TryDeleteAsync(ReadOnlyMemory<byte> key, Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Written(await SubmitAsync(new KeyValueCommand { Op = KeyValueOp.Delete, Key = key.Span, Condition = condition }, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryCompareAndSetAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyWrite> CompareAndSetAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        new(await TryCompareAndSetAsync(key, expected, value, token, timeout).ConfigureAwait(false));

    /// <summary>Sets a key to <paramref name="value"/> if its present value is <paramref name="expected"/>.</summary>
    /// <param name="key">1 to 1024 bytes. A missing key has no value: use <see cref="TryPutAsync"/> with <see cref="Precondition.IfMissing"/>.</param>
    /// <param name="expected">The value that the key must have. With <paramref name="value"/> it may take at most 65,536 bytes. For larger values use a condition on the revision.</param>
    /// <param name="value">The new value.</param>
    /// <param name="token">An idempotency token; see <see cref="IReplicatedGroup.TrySubmitAsync"/>.</param>
    /// <param name="timeout">Counted from now; null for the configured request time-out.</param>
    public async Task<WriteResult> TryCompareAndSetAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        Written(await SubmitAsync(new KeyValueCommand { Op = KeyValueOp.CompareAndSet, Key = key.Span, Expected = expected.Span, Value = value.Span }, token, timeout).ConfigureAwait(false));

    /// <inheritdoc cref="TryIncrementAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyIncrement> IncrementAsync(
        ReadOnlyMemory<byte> key, long delta = 1, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        new(await TryIncrementAsync(key, delta, token, timeout).ConfigureAwait(false));

    /// <summary>Adds <paramref name="delta"/> to the value, which must be a decimal number. A missing key counts as 0.</summary>
    /// <remarks>Ends as <see cref="Outcome.Failed"/> when the value is not a signed 64-bit number or the sum would not be one.</remarks>
    /// <param name="key">1 to 1024 bytes.</param>
    /// <param name="delta">May be negative.</param>
    /// <param name="token">An idempotency token; see <see cref="IReplicatedGroup.TrySubmitAsync"/>.</param>
    /// <param name="timeout">Counted from now; null for the configured request time-out.</param>
    public async Task<IncrementResult> TryIncrementAsync(ReadOnlyMemory<byte> key, long delta = 1, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        var reply = await SubmitAsync(new KeyValueCommand { Op = KeyValueOp.Increment, Key = key.Span, Delta = delta }, token, timeout).ConfigureAwait(false);
        return KeyValueResult.From(reply, Outcome.Unknown, r => new IncrementResult(r), KeyValueCodec.ReadIncrementReply);
    }

    /// <inheritdoc cref="TryGetAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyRead> GetAsync(ReadOnlyMemory<byte> key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        new(await TryGetAsync(key, mode, timeout).ConfigureAwait(false));

    /// <summary>Reads a key.</summary>
    /// <param name="key">1 to 1024 bytes.</param>
    /// <param name="mode">How fresh the answer must be; linearizable by default.</param>
    /// <param name="timeout">Counted from now; null for the configured request time-out.</param>
    public async Task<GetResult> TryGetAsync(ReadOnlyMemory<byte> key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        var reply = await QueryAsync(new KeyValueQuery { Op = KeyValueOp.Get, Key = key.Span }, mode, timeout).ConfigureAwait(false);
        return KeyValueResult.From(reply, Outcome.Failed, r => new GetResult(r), KeyValueCodec.ReadGetReply);
    }

    /// <inheritdoc cref="TryGetRecentAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyRead> GetRecentAsync(
        ReadOnlyMemory<byte> key, ReadMode mode, long atLeast = 0, TimeSpan? maxAge = null, TimeSpan? timeout = null) =>
        new(await TryGetRecentAsync(key, mode, atLeast, maxAge, timeout).ConfigureAwait(false));

    /// <summary>Reads a key from a near replica or copy. When that answer is too old, a linearizable read follows, which fails while the group cannot be reached.</summary>
    /// <param name="key">1 to 1024 bytes.</param>
    /// <param name="mode"><see cref="ReadMode.Stale"/> or <see cref="ReadMode.Near"/>.</param>
    /// <param name="atLeast">
    /// The revision of a write that the answer must include. In a keyspace, the write must have the same shard key. The outcome is
    /// <see cref="Outcome.Failed"/> when the group has not reached it.
    /// </param>
    /// <param name="maxAge">The highest <see cref="KeyValueResult.Age"/> of the answer; null for any age.</param>
    /// <param name="timeout">For each of the reads; null for the configured request time-out.</param>
    public async Task<GetResult> TryGetRecentAsync(ReadOnlyMemory<byte> key, ReadMode mode, long atLeast = 0, TimeSpan? maxAge = null, TimeSpan? timeout = null)
    {
        var near = await TryGetAsync(key, mode, timeout).ConfigureAwait(false);
        var isTooOld = near.Outcome is Outcome.Ok && (near.Index < atLeast || near.Age > maxAge);
        if (!isTooOld)
            return near;
        var latest = await TryGetAsync(key, ReadMode.Linearizable, timeout).ConfigureAwait(false);

        // With reads = any, a member answers for a key without knowing of the latest commits of other keys.
        if (LacksRevision(latest))
            latest = await TryGetAsync(key, ReadMode.Barrier, timeout).ConfigureAwait(false);
        if (!LacksRevision(latest))
            return latest;
        var error = $"'{_group.Id}' has reached revision {latest.Index} for this key, not {atLeast}: "
            + "at-least needs the revision of a write to the same group or shard key";
        return new GetResult(new GroupReply(Outcome.Failed, Payload: default, Index: 0, TimeSpan.Zero, error));

        bool LacksRevision(GetResult result) => result.Outcome is Outcome.Ok && result.Index < atLeast;
    }

    /// <inheritdoc cref="TryScanAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyPage> ScanAsync(
        ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> after = default, int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false,
        ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        new(await TryScanAsync(prefix, after, limit, keysOnly, mode, timeout).ConfigureAwait(false));

    /// <summary>Reads one page of the keys that begin with <paramref name="prefix"/>, in ascending order.</summary>
    /// <remarks>
    /// A page is linearizable: it shows all its keys at one index. Several pages together are not. A key that exists
    /// all the time is on exactly one of them. A key that is created or deleted meanwhile may be on one or on none.
    /// </remarks>
    /// <param name="prefix">0 to 1024 bytes; empty for all keys.</param>
    /// <param name="after">The last key of the previous page, which need not exist any more. Empty for the first page.</param>
    /// <param name="limit">The largest number of entries, 1 to 1000. A page also ends at 65,536 bytes.</param>
    /// <param name="keysOnly">Leaves the values out.</param>
    /// <param name="mode">How fresh the answer must be. Stale pages may come from different replicas, and a later page may then show an earlier index.</param>
    /// <param name="timeout">Counted from now; null for the configured request time-out.</param>
    public async Task<ScanPage> TryScanAsync(
        ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> after = default, int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        var query = new KeyValueQuery { Op = KeyValueOp.Scan, Prefix = prefix.Span, After = after.Span, Limit = limit, KeysOnly = keysOnly };
        var reply = await QueryAsync(query, mode, timeout).ConfigureAwait(false);
        return KeyValueResult.From(reply, Outcome.Failed, r => new ScanPage(r), KeyValueCodec.ReadPage);
    }

    /// <summary>Reads all pages, one after another. Each page is as fresh as <paramref name="mode"/> says when it is read.</summary>
    /// <remarks>
    /// To follow all changes from here on, watch after the index of the first page. For several shard keys of a keyspace, call
    /// <see cref="IKeyspace.PositionAsync"/> before the scan, and watch after that position. Neither holds for stale pages.
    /// </remarks>
    /// <inheritdoc cref="TryScanAsync"/>
    /// <exception cref="OperationFailedException">A page could not be read. The pages before it are valid.</exception>
    public async IAsyncEnumerable<KeyPage> ScanPagesAsync(
        ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> after = default, int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        KeyPage page;
        do
        {
            cancellation.ThrowIfCancellationRequested();
            page = await ScanAsync(prefix, after, limit, keysOnly, mode).ConfigureAwait(false);
            yield return page;
            after = page.More ? page.Entries[^1].Key : default;
        }
        while (page.More);
    }

    /// <summary>Watches the changes of keys that begin with <paramref name="prefix"/>, as this node applies them.</summary>
    /// <param name="prefix">The beginning of the keys, at most 1024 bytes. Empty for all keys.</param>
    /// <param name="after">Only changes with a higher revision are returned. With null the watch begins with the next change.</param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <inheritdoc cref="IReplicatedGroup.WatchAsync" path="/remarks"/>
    /// <exception cref="OperationFailedException">The watch cannot continue, for example because the actor system has ended.</exception>
    /// <exception cref="CompactedException">Changes after <paramref name="after"/> are no longer held. Scan the keys, then watch after the index of the first page.</exception>
    /// <exception cref="CommandRejectedException">The group's events are not those of a key-value machine.</exception>
    public async IAsyncEnumerable<KeyValueChange> WatchAsync(ReadOnlyMemory<byte> prefix, long? after = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var change in _group.WatchAsync(prefix, after, cancellation).ConfigureAwait(false))
            yield return KeyValueCodec.ReadChange(change);
    }

    /// <summary>Like <see cref="WatchAsync"/>, with positions among the changes, see <see cref="KeyValueChange.IsPosition"/>.</summary>
    /// <inheritdoc cref="WatchAsync"/>
    public async IAsyncEnumerable<KeyValueChange> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var change in _group.WatchWithPositionsAsync(prefix, after, cancellation).ConfigureAwait(false))
            yield return change.IsPosition ? new KeyValueChange(default, false, change.Index, default) { IsPosition = true } : KeyValueCodec.ReadChange(change);
    }

    private static WriteResult Written(GroupReply reply) =>
        KeyValueResult.From(reply, Outcome.Unknown, r => new WriteResult(r), KeyValueCodec.ReadWriteReply);

    private Task<GroupReply> SubmitAsync(in KeyValueCommand command, ReadOnlyMemory<byte> token, TimeSpan? timeout) =>
        KeyValueLimits.Refusal(command) is { } refused
            ? Task.FromResult(refused)
            : _group.SubmitOwnedAsync(KeyValueCodec.WriteCommand(command), token, timeout);

    private Task<GroupReply> QueryAsync(in KeyValueQuery query, ReadMode mode, TimeSpan? timeout) =>
        KeyValueLimits.Refusal(query) is { } refused ? Task.FromResult(refused) : _group.TryQueryAsync(KeyValueCodec.WriteQuery(query), mode, timeout);
}
