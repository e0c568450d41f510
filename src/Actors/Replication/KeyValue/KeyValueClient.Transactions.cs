using System.Runtime.CompilerServices;
using Actors.Replication.Operations;
using Actors.Storage;

namespace Actors.Replication.KeyValue;

/// <summary>Keys of which only those with the same shard key can share a transaction.</summary>
internal interface IHasShardKeys
{
    /// <summary>The shard key of a key that a scan has returned.</summary>
    byte[] ShardKeyOf(ReadOnlySpan<byte> key);
}

public sealed partial class KeyValueClient
{
    /// <inheritdoc cref="TryCommitAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<TransactionCommit> CommitAsync(
        KeyValueTransaction transaction, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        new(await TryCommitAsync(transaction, token, timeout).ConfigureAwait(false));

    /// <summary>Applies all changes of a transaction if all its conditions hold, and otherwise none.</summary>
    /// <param name="transaction">In a keyspace, all its keys must have the same shard key.</param>
    /// <param name="token">An idempotency token; see <see cref="IReplicatedGroup.TrySubmitAsync"/>.</param>
    /// <param name="timeout">Counted from now; null for the configured request time-out.</param>
    public async Task<TransactionResult> TryCommitAsync(
        KeyValueTransaction transaction, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var reply = KeyValueLimits.Refusal(transaction.Steps)
            ?? await _group.SubmitOwnedAsync(TransactionCodec.Write(transaction.Steps), token, timeout).ConfigureAwait(false);
        return KeyValueResult.From(reply, Outcome.Unknown, TransactionCodec.Failure, TransactionCodec.ReadReply);
    }

    /// <inheritdoc cref="TryPutExpiringAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyWrite> PutExpiringAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan timeToLive, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        new(await TryPutExpiringAsync(key, value, timeToLive, condition, token, timeout).ConfigureAwait(false));

    /// <summary>Like <see cref="TryPutAsync"/>. The key is deleted after <paramref name="timeToLive"/>, and never before.</summary>
    /// <remarks>While a group has keys that expire, each write to it also reads the old value.</remarks>
    public async Task<WriteResult> TryPutExpiringAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan timeToLive,
        Precondition condition = default, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        var put = new KeyValueTransaction().Put(key, value, timeToLive);
        if (condition != Precondition.None)
            put.If(key, condition);
        return new WriteResult(await TryCommitAsync(put, token, timeout).ConfigureAwait(false));
    }

    /// <inheritdoc cref="TryGetWithExpiryAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<KeyRead> GetWithExpiryAsync(
        ReadOnlyMemory<byte> key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        new(await TryGetWithExpiryAsync(key, mode, timeout).ConfigureAwait(false));

    /// <summary>Like <see cref="TryGetAsync"/>, with <see cref="GetResult.ExpiresAt"/>. It uses no near copy.</summary>
    /// <inheritdoc cref="TryGetAsync"/>
    public async Task<GetResult> TryGetWithExpiryAsync(
        ReadOnlyMemory<byte> key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        var reply = await QueryAsync(new() { Op = KeyValueOp.GetWithExpiry, Key = key.Span }, mode, timeout).ConfigureAwait(false);
        return KeyValueResult.From(reply, Outcome.Failed, r => new GetResult(r), KeyValueCodec.ReadGetReply);
    }

    /// <inheritdoc cref="TryDeletePrefixAsync"/>
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    public async Task<long> DeletePrefixAsync(ReadOnlyMemory<byte> prefix, CancellationToken cancellation = default) =>
        (await TryDeletePrefixAsync(prefix, cancellation).ConfigureAwait(false)).EnsureSuccess().Deleted;

    /// <summary>Deletes the keys that begin with a prefix, page by page. A key that is written meanwhile may stay.</summary>
    /// <remarks>After a failure, some of the keys may be deleted. Call it again for the others.</remarks>
    /// <param name="prefix">1 to 1024 bytes.</param>
    /// <param name="cancellation">Ends the deletion after the present page.</param>
    public async Task<DeletePrefixResult> TryDeletePrefixAsync(ReadOnlyMemory<byte> prefix, CancellationToken cancellation = default)
    {
        for (var (after, deleted) = (ReadOnlyMemory<byte>.Empty, 0L); ;)
        {
            cancellation.ThrowIfCancellationRequested();
            (var page, after) = await DeletePageAsync(prefix, after).ConfigureAwait(false);
            deleted += page.Deleted;
            if (after.IsEmpty)
                return page with { Deleted = deleted };
        }
    }

    /// <summary>Like <see cref="WatchAsync"/>, with all changes of one command in one list.</summary>
    /// <inheritdoc cref="WatchAsync"/>
    public async IAsyncEnumerable<IReadOnlyList<KeyValueChange>> WatchBatchesAsync(
        ReadOnlyMemory<byte> prefix, long? after = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        List<KeyValueChange> batch = [];
        await foreach (var change in WatchAsync(prefix, after, cancellation).ConfigureAwait(false))
        {
            batch.Add(change);
            if (change.More)
                continue;
            yield return batch;
            batch = [];
        }
    }

    /// <summary>Deletes one page of a scan. Also returns the key after which to continue: empty at the end, and after a failure.</summary>
    internal async Task<(DeletePrefixResult Result, ReadOnlyMemory<byte> Next)> DeletePageAsync(
        ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> after)
    {
        var page = prefix.IsEmpty
            ? new ScanPage(KeyValueLimits.EmptyPrefix)
            : await TryScanAsync(prefix, after, keysOnly: true).ConfigureAwait(false);
        var results = await Task.WhenAll(page.Entries
            .GroupBy(entry => (_group as IHasShardKeys)?.ShardKeyOf(entry.Key.Span) ?? [], BytesComparer.Instance)
            .SelectMany(together => together.Chunk(KeyValueLimits.MaxTransactionSteps))
            .Select(DeleteAllAsync)).ConfigureAwait(false);
        var last = Array.Find(results, result => !result.Committed) ?? results.MaxBy(result => result.Index) ?? (KeyValueResult)page;
        var next = last.Outcome is Outcome.Ok && page.More ? page.Entries[^1].Key : default;
        return (new DeletePrefixResult(last) { Deleted = results.Sum(result => result.Changes) }, next);
    }

    private Task<TransactionResult> DeleteAllAsync(KeyValueEntry[] entries) =>
        TryCommitAsync(entries.Aggregate(new KeyValueTransaction(), (transaction, entry) => transaction.Delete(entry.Key)));
}
