using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>Reads the frozen states of a cut. All replicas have the same, so another one continues where one has failed.</summary>
internal sealed class CutReader(ILocalGroups self, BackupClients clients, Cut cut, CancellationToken stop)
{
    private static readonly TimeSpan PageLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>After a replica without the notes, the others get so much time. Then the range is saved whole.</summary>
    private static readonly TimeSpan NotesPatience = 2.5 * PageLimit;

    private readonly ConcurrentDictionary<GroupId, Queue<NodeId>> _nodes = [];      // the first one has answered last

    /// <summary>Null when no replica has the notes of all changes since that cut.</summary>
    public async Task<ChangeOutline?> OutlineAsync(GroupId group, UInt128 since)
    {
        var request = FrozenPages.OutlineRequest(cut.Id, group, since);
        var outline = ChangeOutline.Decode(await AskAsync(group, NodesOf(group), request, FrozenStates.Patience).ConfigureAwait(false));
        var others = new Queue<NodeId>(HoldersOf(group).Where(node => node != NodesOf(group).Peek()));
        try
        {
            for (; outline is null && others.Count > 0; others.Dequeue())
            {
                outline = ChangeOutline.Decode(await AskAsync(group, others, request, NotesPatience).ConfigureAwait(false));
                if (outline is not null)
                    _nodes[group] = new Queue<NodeId>(others.Union(self.Nodes));
            }

            return outline;
        }
        catch (OperationFailedException)
        {
            return null;
        }
    }

    /// <param name="changes">Null for all rows.</param>
    public async Task ReadAsync(GroupId group, KeyRange range, WantedChanges? changes, Func<StatePiece[], Task> take)
    {
        for (var page = PageAsync(new StateCursor(range.From, 0)); page is not null;)
        {
            var (pieces, next) = Decoded(await page.ConfigureAwait(false));
            page = next is { } cursor ? PageAsync(cursor) : null;
            await take(pieces).ConfigureAwait(false);
        }

        Task<ReadOnlyMemory<byte>> PageAsync(StateCursor at) =>
            AskAsync(group, NodesOf(group), FrozenPages.PageRequest(cut.Id, group, at, range.To, changes), FrozenStates.Patience);

        (StatePiece[], StateCursor?) Decoded(ReadOnlyMemory<byte> bytes)
        {
            try
            {
                return FrozenPages.ReadPage(bytes, hasChanges: changes is not null);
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
            node => clients.FrozenAt(node).TryQueryAsync(FrozenStates.Request(request, cut.Id).Memory, ReadMode.Stale, PageLimit)));

    private IEnumerable<NodeId> HoldersOf(GroupId group) => (cut.Layout.Root.Group(group)?.Nodes ?? []).OrderBy(node => node != self.Id);

    private Queue<NodeId> NodesOf(GroupId group) => _nodes.GetOrAdd(group, _ => new Queue<NodeId>(HoldersOf(group).Union(self.Nodes)));

    private async Task<ReadOnlyMemory<byte>> AskAsync(GroupId group, Queue<NodeId> nodes, byte[] request, TimeSpan patience)
    {
        for (var (start, tries) = (self.Time.GetTimestamp(), 1); ; tries++)
        {
            var asking = clients.FrozenAt(nodes.Peek()).TryQueryAsync(request, ReadMode.Stale, PageLimit);
            var reply = await asking.WaitAsync(stop).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok)
                return reply.Payload;
            if (reply.Outcome is Outcome.TooLarge)
                throw GroupOperator.Refused($"group '{group.Name}' cannot be saved: {reply.Error}");
            if (self.Time.GetElapsedTime(start) > patience)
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
