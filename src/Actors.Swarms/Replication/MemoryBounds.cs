using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>Checks that memory is bounded: entries on their way to a backup, entries that wait for their commit, sessions, tokens and mailboxes.</summary>
/// <remarks>It looks at messages and disks.</remarks>
internal sealed class MemoryBounds(Simulation simulation, GroupSettings settings, IReadOnlyList<NodeId> nodes, GroupKeys keys)
{
    private const string Property = "Memory Is Bounded";

    /// <summary>The largest number of messages that may wait for one actor. A few clients and replicas can send this many in the longest pause.</summary>
    private const int LongestMailbox = 5_000;

    /// <summary>The largest number of view entries among the waiting entries: a removal, a join and a promotion for each node.</summary>
    private const int Views = 3 * ViewRecord.MaxMembers;

    private readonly Dictionary<MemberId, (Epoch Epoch, long Bytes)> _onTheWay = [];
    private readonly SortedDictionary<Epoch, long> _began = [];        // for each epoch, the last index before it

    /// <summary>A primary sends to a backup.</summary>
    public void OnAppend(Append m)
    {
        _began.TryAdd(m.Epoch, m.Previous.Index);
        if (m.Entries.Count == 0)
            return;
        var waiting = m.Previous.Index + m.Entries.Count - Math.Max(m.Commit, _began[m.Epoch]);
        var ordersAll = settings.Protocol is Protocol.PrimaryBackup;       // a chain member may send entries again that another member ordered
        simulation.World.Require(!ordersAll || waiting <= settings.MaxPendingEntries + Views, Property, $"{waiting} entries of {m.From} wait for their commit");
        var sent = 0L;
        foreach (var entry in m.Entries)
            sent += entry.Bytes;
        simulation.World.Require(sent <= GroupSettings.MaxBatchBytes || m.Entries.Count == 1, Property, $"a message of {m.From} carries {sent} bytes in {m.Entries.Count} entries");
        var before = _onTheWay.GetValueOrDefault(m.To);
        var bytes = (before.Epoch == m.Epoch ? before.Bytes : 0) + sent;
        simulation.World.Require(bytes <= 3L * (settings.WindowBytes + GroupSettings.MaxCommandBytesLimit), Property, $"{bytes} bytes are on their way from {m.From} to {m.To}");
        _onTheWay[m.To] = (m.Epoch, bytes);
    }

    /// <summary>
    /// A backup answers its primary, so earlier messages no longer count as on their way. The limit allows three windows. The primary may fill a second one before it gets
    /// the answer. It may fill a third one when messages overtook each other, because it then sends them again. Each window may be exceeded by one message.
    /// </summary>
    public void OnAnswer(MemberId from) => _onTheWay.Remove(from);

    /// <summary>Checks disks and mailboxes regularly.</summary>
    public void Watch(TimeSpan interval) => simulation.After(interval, () =>
    {
        foreach (var node in nodes)
            Look(simulation.Node(node));
        simulation.World.Require(simulation.World.LongestMailbox <= LongestMailbox, Property, $"{simulation.World.LongestMailbox} messages waited for one actor");
        Watch(interval);
    });

    private void Look(SimNode node)
    {
        var sessions = Count(node, StateSpace.SessionSpace);
        simulation.World.Require(sessions <= settings.MaxSessions, Property, $"{node.Id} keeps {sessions} sessions");
        var tokens = Count(node, StateSpace.TokenSpace);
        simulation.World.Require(tokens <= settings.MaxTokens, Property, $"{node.Id} keeps {tokens} tokens");
    }

    private int Count(SimNode node, byte space)
    {
        var state = new LogOnDisk(node, keys).State;
        return node.Disk.Scan(Table.State, state.Of([space]), state.Of([(byte)(space + 1)])).Count();
    }
}
