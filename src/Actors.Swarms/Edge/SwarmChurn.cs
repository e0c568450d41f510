using Actors.Clustering;
using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Edge.Simulation;

/// <summary>Adds and retires the nodes of an open network during a run.</summary>
internal sealed class SwarmChurn(TestKit.Simulation simulation, SimEdges edges, SeededRandom random)
{
    public const string Retired = "an edge was retired";

    private readonly List<NodeId> _retirable = [];
    private readonly List<SimHost> _busy = [];

    /// <summary>An order of a running node may still take effect.</summary>
    public bool IsBusy => _busy.Exists(host => edges[host.Node.Settings.Node] == host);

    /// <summary>Adds nodes that start at random times. Each edge but the first may be retired.</summary>
    public void Plan(int count, int members, TimeSpan within)
    {
        var newcomers = 1 + random.Next(2);
        for (var i = 1; i <= newcomers; i++)
            edges.AddEdge(SimEdges.AddressOf($"e{count + i}", random.Chance(0.5) ? "eu" : "us"), random.Between(TimeSpan.Zero, within));
        _retirable.AddRange(Enumerable.Range(2, count + newcomers - 1).Select(i => new NodeId($"e{i}")));
        if (members < 3 || random.Chance(0.5))
            return;
        edges.AddControl($"c{members + 1}", random.Between(TimeSpan.Zero, within / 2));
        _retirable.Add(new NodeId($"c{members}"));
    }

    /// <summary>Begins or cancels one decommission.</summary>
    public async Task ChangeAsync(SimHost at)
    {
        var (node, root) = (_retirable[random.Next(_retirable.Count)], at.Cluster.Root!);
        if (root.Local.Copy.Node(node) is not { IsGone: false } record)
            return;
        _busy.Add(at);
        try
        {
            await (record.IsLeaving ? root.Decommissions.CancelAsync(node) : root.Decommissions.BeginAsync([node], isDead: false));
        }
        catch (OperationFailedException e)
        {
            simulation.Note($"the decommission of {node} did not change: {e.Message}");
        }

        _busy.Remove(at);
    }

    /// <summary>The edges that remain. Null while a node has not joined, or a decommission has not ended.</summary>
    public List<SimHost>? Remaining()
    {
        var copy = edges["c1"].Cluster.Root!.Local.Copy;
        var nodes = simulation.Nodes.Select(node => copy.Node(node.Id)).ToList();
        if (!nodes.TrueForAll(node => node is { State: NodeState.Active or NodeState.Removed }))
            return null;
        var hosts = nodes.Select(node => (Host: edges[node!.Name.Value], node.IsGone)).Where(each => each.Host.Edge is not null).ToList();
        foreach (var (host, _) in hosts.Where(each => each.IsGone))
        {
            var (name, follower) = (host.Node.Settings.Node, host.Edge!.Follower);
            simulation.World.Require(!follower.IsFollowing, "Retired Edges Serve Nothing", $"{name} still has settings");
            simulation.Reached(Retired);
        }

        return [.. hosts.Where(each => !each.IsGone).Select(each => each.Host)];
    }
}
