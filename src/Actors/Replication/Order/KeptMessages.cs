using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Replication.Order;

/// <summary>Deletes the messages that an <see cref="OrderMachine"/> keeps.</summary>
/// <remarks>Each failure is an <see cref="OperationFailedException"/>.</remarks>
internal sealed class KeptMessages(IReplicatedGroup group, NodeId self, TimeProvider time)
{
    /// <summary>True when a message may be from before that time.</summary>
    public async Task<bool> HasAnyBeforeAsync(DateTimeOffset limit)
    {
        var page = OrderCodec.ReadPage(PayloadOf(await group.TryQueryAsync(new byte[sizeof(long)]).ConfigureAwait(false)));
        var first = DateTimeOffset.FromUnixTimeMilliseconds(page.FirstTime);
        return page.Entries.Count > 0 && (first < limit || first > time.GetUtcNow());
    }

    /// <summary>It writes nothing to the log unless a message is that old.</summary>
    public async Task ExpireAsync(DateTimeOffset before, CancellationToken cancellation)
    {
        if (await HasAnyBeforeAsync(before).ConfigureAwait(false))
            await DeleteAsync(before, cancellation).ConfigureAwait(false);
    }

    public Task EmptyAsync(CancellationToken cancellation) => DeleteAsync(DateTimeOffset.MaxValue, cancellation);

    private async Task DeleteAsync(DateTimeOffset before, CancellationToken cancellation)
    {
        var none = new OrderedEntries(First: 0, self, Incarnation: 0, FirstNumber: 0, Entries: []);
        for (var hasMore = true; hasMore;)
        {
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            var command = OrderCodec.WriteCommand(none, kept: 0, keptBytes: 0, now, before.ToUnixTimeMilliseconds());
            var reply = await group.TrySubmitAsync(command).WaitAsync(cancellation).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Failed)
                throw GroupOperator.Refused($"'{group.Id}' can delete messages when all its nodes have run {VersionNames.Own} together");
            hasMore = PayloadOf(reply).Span is [1];
        }
    }

    private ReadOnlyMemory<byte> PayloadOf(GroupReply reply) => reply.Outcome is Outcome.Ok
        ? reply.Payload
        : throw new OperationFailedException(reply.Outcome, $"group '{group.Id}': {reply.Error}");
}
