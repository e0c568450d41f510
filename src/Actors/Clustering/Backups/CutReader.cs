using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Sharding;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>Reads the frozen states of a cut. All replicas have the same, so another one continues where one has failed.</summary>
internal sealed class CutReader(ILocalGroups self, BackupClients clients, Cut cut, CancellationToken stop)
{
    private static readonly TimeSpan PageLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public async Task ReadAsync(GroupId group, PlaceRange range, Func<StatePiece[], Task> take)
    {
        var holders = (cut.Layout.Root.Group(group)?.Nodes ?? []).OrderBy(node => node != self.Id);
        var nodes = new Queue<NodeId>(holders.Union(self.Nodes));
        byte[] from = [StateSpace.MachineSpace, .. range.From];
        byte[] to = range.To is null ? [StateSpace.MachineSpace + 1] : [StateSpace.MachineSpace, .. range.To];
        for (var page = PageAsync(new StateCursor(from, 0)); page is not null;)
        {
            var (pieces, next) = Decoded(await page.ConfigureAwait(false));
            page = next is { } cursor ? PageAsync(cursor) : null;
            await take(pieces).ConfigureAwait(false);
        }

        Task<ReadOnlyMemory<byte>> PageAsync(StateCursor at) => AskAsync(group, nodes, FrozenStates.PageRequest(cut.Id, group, at, to));

        (StatePiece[], StateCursor?) Decoded(ReadOnlyMemory<byte> bytes)
        {
            try
            {
                return FrozenStates.ReadPage(bytes);
            }
            catch (MalformedException e)
            {
                throw GroupOperator.Refused($"group '{group.Name}' cannot be saved: {e.Message}");
            }
        }
    }

    /// <summary>Tells all nodes that answer.</summary>
    public Task TellAsync(FrozenRequest request) => Task.WhenAll(
        self.Nodes.Select(
            node => clients.FrozenAt(node).QueryAsync(FrozenStates.Request(request, cut.Id).Memory, ReadMode.Stale, PageLimit)));

    private async Task<ReadOnlyMemory<byte>> AskAsync(GroupId group, Queue<NodeId> nodes, byte[] request)
    {
        for (var (start, tries) = (self.Time.GetTimestamp(), 1); ; tries++)
        {
            var asking = clients.FrozenAt(nodes.Peek()).QueryAsync(request, ReadMode.Stale, PageLimit);
            var reply = await asking.WaitAsync(stop).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok)
                return reply.Payload;
            if (reply.Outcome is Outcome.TooLarge)
                throw GroupOperator.Refused($"group '{group.Name}' cannot be saved: {reply.Error}");
            if (self.Time.GetElapsedTime(start) > FrozenStates.Patience)
            {
                throw new OperationFailedException(
                    Outcome.Unavailable, $"no node gives the state of group '{group.Name}' ({nodes.Peek()}: {reply.Error}): back up again");
            }

            // This node's replica hears of the release with the next heartbeat, and reading it costs least.
            var waits = nodes.Peek() == self.Id && tries == 1;
            if (!waits)
                nodes.Enqueue(nodes.Dequeue());
            if (waits || tries % nodes.Count == 0)
                await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false);
        }
    }
}
