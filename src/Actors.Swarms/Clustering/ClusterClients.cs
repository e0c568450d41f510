using System.Text;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>Client nodes that take part in a <see cref="ClusterLoad"/>. They are cut off, paused, killed and stopped at random.</summary>
/// <remarks>The first one never ends, so it must follow all that happens to the nodes.</remarks>
internal sealed class ClusterClients(SimCluster cluster, ClusterLoad load, SeededRandom random)
{
    private const int Users = 3;
    private const string Killed = "a client node was killed";
    private const string Stopped = "a client node wrote while it stopped";
    private const string Outlived = "a client node outlived a node";

    public static readonly string[] Events = [Killed, Stopped, Outlived];

    private readonly List<SimClientNode> _pods = [];
    private int _stops;
    private bool _isOver;

    private Simulation Simulation => cluster.Simulation;

    public void Start(Func<IEnumerable<string>> seeds)
    {
        foreach (var name in (string[])["pod1", "pod2", "pod3"])
        {
            var pod = new SimClientNode(cluster, name, seeds, (client, context) =>
            {
                for (var user = 0; user < Users; user++)
                    load.AddUsers(client.Node, context);
            });
            _pods.Add(pod);
            Simulation.After(Seconds(10), () => Disturb(pod));
        }
    }

    /// <summary>Ends the faults. Each client node must then use all groups, and know where they are.</summary>
    public void RequireServed()
    {
        _isOver = true;
        foreach (var pod in _pods)
        {
            if (!pod.Machine.IsUp || pod.Client.Node.Jobs.Stopping.IsCancellationRequested)
                Replace(pod);
            cluster.Require("Client Nodes Are Served", () => load.UseAll(pod.Client.Node));
            cluster.Require("Client Nodes Follow The Root", () => Flaw(pod.Client.View));
        }

        if (cluster.Root.Nodes.Keys.Any(cluster.Root.IsGone))
            Simulation.Reached(Outlived);
    }

    private static void Replace(SimClientNode pod)
    {
        if (pod.Machine.IsUp)
            pod.Machine.Crash();
        pod.Machine.Restart();
    }

    private string? Flaw(ClientView view) =>
        cluster.Root.Groups.Values.Where(group => !view.HoldersOf(group.Group).SequenceEqual(group.Nodes))
            .Select(group => $"{group.Group} seems to be on {string.Join(", ", view.HoldersOf(group.Group))}")
            .Concat(cluster.Running.Select(member => member.Name).Except(view.Up).Select(node => $"{node} seems to be down"))
            .FirstOrDefault();

    private void Disturb(SimClientNode pod)
    {
        if (_isOver)
            return;
        Simulation.After(Seconds(10), () => Disturb(pod));
        if (!pod.Machine.IsUp || pod.Client.Node.Jobs.Stopping.IsCancellationRequested)
        {
            Replace(pod);
            return;
        }

        var (own, other) = (pod.Machine.Id, cluster.Members[random.Next(cluster.Members.Count)].Machine.Id);
        switch (random.Next(pod == _pods[0] ? 4 : 8))
        {
            case 0: Simulation.After(Seconds(6), Simulation.Network.Isolate(own).End); break;
            case 1: Simulation.After(Seconds(6), Simulation.Network.CutOneWay(own, other).End); break;
            case 2: Simulation.After(Seconds(6), Simulation.Network.CutOneWay(other, own).End); break;
            case 3: pod.Machine.Pause(Seconds(4)); break;
            case 4 or 5: Stop(pod.Client); break;
            default:
                pod.Machine.Crash();
                Simulation.Reached(Killed);
                break;
        }
    }

    // The session ends while a write is under way.
    private void Stop(ClientNode client)
    {
        _ = CountOnceAsync(client.Node.ClientOf(cluster.Settings.Groups[random.Next(cluster.Settings.Groups.Count)].Id));
        _ = client.StopAsync();
    }

    private async Task CountOnceAsync(IReplicatedGroup group)
    {
        var sum = await new KeyValueClient(group).TryIncrementAsync(Encoding.UTF8.GetBytes($"stop{++_stops}")).ConfigureAwait(false);
        if (sum.Outcome is not Outcome.Ok)
            return;
        Simulation.World.Require(sum.Number == 1, "Linearizability", $"a write during a stop was applied {sum.Number} times");
        Simulation.Reached(Stopped);
    }

    private TimeSpan Seconds(double most) => TimeSpan.FromSeconds(most * random.NextDouble());
}
