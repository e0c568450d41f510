using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>The state of each group that runs once, after each entry. All replicas and look-aheads must see the same one there.</summary>
/// <remarks>
/// A look-ahead is compared before each new entry too. Its writes alone would hide a wrong read, because the replicas install them.
/// </remarks>
internal sealed class StateHistory
{
    private const string RanAhead = "a look-ahead ran on an entry that no replica had applied";

    private readonly Simulation _simulation;
    private readonly Dictionary<(GroupId Group, UInt128 Entry), Snapshot> _states = [];
    private readonly Dictionary<GroupId, HashSet<byte[]>> _keys = [];       // including the removed ones

    public StateHistory(Simulation simulation)
    {
        _simulation = simulation;
        simulation.Sometimes(RanAhead);
    }

    /// <summary>Called with the node whose look-ahead runs.</summary>
    public Action<NodeId>? OnLookAhead { get; init; }

    public NodeParts Watch(NodeParts parts) => parts with
    {
        Environment = shipped => parts.Environment(shipped) with { StateReached = (applier, entry) => Check(parts.Node, applier, entry) },
    };

    // The position, the sessions and the counts of the backlog are left out, because only a flush writes them.
    private static Dictionary<byte[], byte[]> RowsOf(StateSpace space) => new(
        space.ScanFull([StateSpace.TokenSpace], [StateSpace.MachineSpace + 1])
            .Where(row => row.Key is not [StateSpace.BacklogSpace, byte.MaxValue, ..]),
        BytesComparer.Instance);

    private static bool AreEqual(byte[]? a, byte[]? b) => a is null || b is null ? a == b : a.AsSpan().SequenceEqual(b);

    private void Check(NodeId node, Applier applier, UInt128 entry)
    {
        if (applier.OnceFrom == 0)
            return;
        var space = (StateSpace)applier.State;
        var seen = new Snapshot(node, space.IsOverlay, (applier.Revision, applier.Backlog?.CountOf(BacklogList.Messages)), RowsOf(space));
        if (seen.IsAhead)
        {
            OnLookAhead?.Invoke(node);
            CheckReads(applier, space, seen);
        }

        if (_states.TryGetValue((applier.Group, entry), out var known))
            Compare(applier, known, seen);
        if (known is null or { IsAhead: true })
            _states[(applier.Group, entry)] = seen;
    }

    private void CheckReads(Applier applier, StateSpace space, Snapshot seen)
    {
        if (!_keys.TryGetValue(applier.Group, out var keys))
            _keys.Add(applier.Group, keys = new(BytesComparer.Instance));
        keys.UnionWith(seen.Rows.Keys);
        if (keys.FirstOrDefault(key => !AreEqual(space.GetFull(key), seen.Rows.GetValueOrDefault(key))) is { } wrong)
            Fail("Reads Agree With Scans", applier, $"{seen} has two values for the key {Convert.ToHexString(wrong)}");
    }

    private void Compare(Applier applier, Snapshot known, Snapshot seen)
    {
        if (known.IsAhead && seen.IsAhead)
            _simulation.Reached(RanAhead);
        var property = known.IsAhead || seen.IsAhead ? "The Look-Ahead Sees The Real State" : "Replicas Are Equal";
        var (more, fewer) = known.Rows.Count > seen.Rows.Count ? (known.Rows, seen.Rows) : (seen.Rows, known.Rows);
        if (more.FirstOrDefault(row => !AreEqual(row.Value, fewer.GetValueOrDefault(row.Key))).Key is { } key)
            Fail(property, applier, $"{known} and {seen} differ in the key {Convert.ToHexString(key)}");
        if (known.Context != seen.Context)
            Fail(property, applier, $"the revision and the waiting messages are {known.Context} for {known}, {seen.Context} for {seen}");
    }

    private void Fail(string property, Applier applier, string detail) =>
        _simulation.World.Fail(property, $"{applier.Group} at {applier.Position}: {detail}");

    /// <param name="Context">What a command can read beside the rows.</param>
    private sealed record Snapshot(NodeId Node, bool IsAhead, (long Revision, long? Messages) Context, Dictionary<byte[], byte[]> Rows)
    {
        public override string ToString() => IsAhead ? $"the look-ahead of {Node}" : $"the replica of {Node}";
    }
}
