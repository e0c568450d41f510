namespace Actors.Replication.Operations;

/// <summary>Sends the chunks of a restore to one group, many at a time.</summary>
/// <param name="next">The number of chunks that the group has already. They are skipped.</param>
internal sealed class RestoreFeed(GroupOperations group, UInt128 id, long next, CancellationToken cancellation)
{
    private const int Window = 64;

    private readonly Queue<(Operation Chunk, Task<GroupReply> Reply)> _sent = [];
    private long _number;

    public async Task AddAsync(ReadOnlyMemory<byte> pieces)
    {
        var chunk = Operation.RestoreChunk(id, _number++, pieces);
        if (chunk.ChunkNumber >= next)
            _sent.Enqueue((chunk, group.SubmitAsync(chunk, null)));
        if (_sent.Count == Window)
            await ConfirmAsync().ConfigureAwait(false);
    }

    /// <summary>Waits until the group has all chunks.</summary>
    public async Task FlushAsync()
    {
        while (_sent.Count > 0)
            await ConfirmAsync().ConfigureAwait(false);
    }

    private static bool IsAdded(in Operation chunk, in GroupReply reply) =>
        reply.Outcome is Outcome.Ok && Operation.ReadNumber(reply.Payload) is var has
        && (has > chunk.ChunkNumber || has == Restore.Complete);

    // The group ignores the chunks after a gap, so all of them are sent again.
    private async Task ConfirmAsync()
    {
        var (chunk, reply) = _sent.Dequeue();
        if (IsAdded(chunk, await reply.WaitAsync(cancellation).ConfigureAwait(false)))
            return;
        await Task.WhenAll(_sent.Select(each => each.Reply)).WaitAsync(cancellation).ConfigureAwait(false);
        if (!IsAdded(chunk, await group.OperateAsync(chunk, cancellation).ConfigureAwait(false)))
            throw GroupOperator.Refused("another restore of the same backup ran at the same time: run the restore again");
        for (var left = _sent.Count; left > 0; left--)
        {
            var later = _sent.Dequeue().Chunk;
            _sent.Enqueue((later, group.SubmitAsync(later, null)));
        }
    }
}
