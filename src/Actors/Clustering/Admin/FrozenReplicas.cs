using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Timing;

namespace Actors.Clustering;

/// <summary>Freezes the states of a group's replicas at one index, and reads the state machine's keys from each of them.</summary>
internal sealed class FrozenReplicas(
    ILocalGroups self, BackupClients clients, GroupId group, UInt128 id, IReadOnlyList<NodeId> nodes, CancellationToken stop)
{
    public static readonly StateCursor Start = new(new[] { StateSpace.MachineSpace }, 0);

    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private long _keptAt;

    /// <summary>Returns the revision of the states.</summary>
    public async Task<long> FreezeAsync()
    {
        var reply = await self.Replication.Find(group.Name).Operations.OperateAsync(Operation.Compare(id), stop).ConfigureAwait(false);
        _keptAt = self.Time.GetTimestamp();
        return reply.Index;
    }

    /// <summary>Freezes the state of one replica at the end of its log. That needs no quorum.</summary>
    public async Task<(string StateMachine, long Revision)> FreezeAloneAsync(NodeId node)
    {
        var request = FrozenStates.Request(FrozenRequest.FreezeAlone, id);
        request.Text(group.Value);
        var reply = await AskAsync(node, request.Memory).WaitAsync(stop).ConfigureAwait(false);
        if (reply.Outcome is not Outcome.Ok)
            throw new OperationFailedException(Outcome.Unavailable, $"{node} does not give its state ({reply.Error})");
        _keptAt = self.Time.GetTimestamp();
        return (Encoding.UTF8.GetString(reply.Payload.Span), reply.Index);
    }

    public async Task<(StatePiece[] Pieces, StateCursor? Next)> ReadPageAsync(NodeId node, StateCursor from)
    {
        if (self.Time.GetElapsedTime(_keptAt) > FrozenStates.Patience / 6)
        {
            await TellAllAsync(FrozenRequest.Keep).ConfigureAwait(false);
            _keptAt = self.Time.GetTimestamp();
        }

        // A follower freezes its state only when it hears of the commit.
        var request = FrozenPages.PageRequest(id, group, from, [StateSpace.MachineSpace + 1]);
        for (var start = self.Time.GetTimestamp(); ; await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            var reply = await AskAsync(node, request).WaitAsync(stop).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok)
                return FrozenPages.ReadPage(reply.Payload);
            if (self.Time.GetElapsedTime(start) > PageTimeout)
                throw new OperationFailedException(Outcome.Unavailable, $"{node} does not give its state ({reply.Error})");
        }
    }

    public async Task DropAsync()
    {
        await TellAllAsync(FrozenRequest.Drop).ConfigureAwait(false);
        clients.End();
    }

    private Task<GroupReply[]> TellAllAsync(FrozenRequest request) =>
        Task.WhenAll(nodes.Select(node => AskAsync(node, FrozenStates.Request(request, id).Memory)));

    private Task<GroupReply> AskAsync(NodeId node, ReadOnlyMemory<byte> request) =>
        clients.FrozenAt(node).TryQueryAsync(request, ReadMode.Stale, PageTimeout);
}
