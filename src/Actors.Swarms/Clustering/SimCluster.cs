using System.Text;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Shipped nodes with a root in a simulation. They come and go, and change their disks, addresses and programs.</summary>
internal sealed class SimCluster : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly List<SimMember> _members = [];

    /// <summary>Creates a cluster without nodes.</summary>
    public SimCluster(long seed, SimSettings settings, SimulationOptions? options = null)
    {
        var shipped = new SimBroadcastOptions().Apply(options);
        shipped = shipped with { FailOn = [.. shipped.FailOn.Except([typeof(Broadcast.OrderRefusedException)])] };      // twins cause it
        Simulation = new Simulation(seed, shipped with { Codec = message => shipped.Codec!(AsSent(message)) });
        Settings = settings;
    }

    /// <summary>Called at each start of a node.</summary>
    public event Action<SimMember, SimNodeContext>? Started;

    public Simulation Simulation { get; }

    /// <summary>The settings of further nodes.</summary>
    public SimSettings Settings { get; set; }

    /// <summary>All nodes that were added, with those that are off and those of a second cluster.</summary>
    public IReadOnlyList<SimMember> Members => _members;

    /// <summary>The nodes that are up and not refused, without those of a second cluster.</summary>
    public IEnumerable<SimMember> Running =>
        _members.Where(member => member is { IsUp: true, Settings.IsStranger: false } && member.Node.Root?.Local.Refusal is null);

    /// <summary>The latest copy of the root that a running node has.</summary>
    public RootCopy Root =>
        Running.Select(member => member.Node.Root?.Local.Copy ?? RootCopy.Empty).MaxBy(copy => copy.Cursor) ?? RootCopy.Empty;

    /// <summary>The first node that was added under this name.</summary>
    public SimMember this[string name] => _members.First(member => member.Name.Value == name && !member.Settings.IsStranger);

    /// <summary>Starts the initial nodes, and runs until all groups have their copies.</summary>
    public SimCluster Begin()
    {
        foreach (var name in Settings.FirstNodes)
            Add(name.Value);
        Settle();
        return this;
    }

    /// <summary>Starts a node with an empty disk. Its address is its name, unless one is given.</summary>
    public SimMember Add(string name, SimSettings? settings = null, string? address = null)
    {
        var member = new SimMember(this, new NodeId(name), settings ?? Settings, MachineAt(address ?? name));
        _members.Add(member);
        member.StartEmpty();
        return member;
    }

    /// <summary>Starts copies of the disks of nodes at other addresses, with each other as seeds. They count as strangers.</summary>
    public List<SimMember> Clone(IReadOnlyList<SimMember> originals, IReadOnlyList<string> addresses)
    {
        List<SimMember> clones = [];
        foreach (var (original, address) in originals.Zip(addresses))
        {
            var settings = original.Settings with { IsStranger = true, Seeds = original.Settings.IsOpen ? () => addresses : null };
            var clone = new SimMember(this, original.Name, settings, MachineAt(address));
            _members.Add(clone);
            clones.Add(clone);
            clone.StartFrom(original.Machine.Disk.Image());
        }

        return clones;
    }

    /// <summary>The node that is on at an address; null for none.</summary>
    public SimMember? At(NodeId machine) => _members.Find(member => member.IsOn && member.Machine.Id == machine);

    /// <summary>The machine at an address. It is added on first use.</summary>
    public SimNode MachineAt(string address) => Simulation.Find(new NodeId(address)) ?? Simulation.AddNode(address, context =>
    {
        if (At(context.Id) is { } member && member.Boot(context))
            Started?.Invoke(member, context);
    });

    /// <summary>The name of the group that holds a key of a group or keyspace.</summary>
    public GroupId GroupOf(string name, string key) =>
        Running.First().Node.Balancers.FirstOrDefault(each => each.Keyspace.Name == name)?.Keyspace.Map is { } map
            ? map.Shards[map.Find(map.Order.PlaceOf(Encoding.UTF8.GetBytes(key)))].Group.Name
            : new GroupId(name);

    /// <summary>Runs until the cluster is whole: see <see cref="ClusterHealth.Flaw"/>.</summary>
    public void Settle() => Require("The Cluster Becomes Whole", new ClusterHealth(this).Flaw);

    /// <summary>Runs until <paramref name="flaw"/> returns null. After some minutes, the run fails with its text.</summary>
    public void Require(string property, Func<string?> flaw, TimeSpan? limit = null)
    {
        for (var end = Simulation.Now + (limit ?? Patience); flaw() is { } why; Simulation.RunFor(TimeSpan.FromSeconds(1)))
        {
            if (Simulation.Now > end)
                Simulation.Fail(property, why);
        }
    }

    /// <summary>Runs until a task has ended, or for <paramref name="limit"/>. The tasks of a crashed node never end.</summary>
    public bool Ends(Task task, TimeSpan limit)
    {
        var end = Simulation.Now + limit;
        while (!task.IsCompleted && Simulation.Now < end)
            Simulation.RunFor(TimeSpan.FromMilliseconds(5));
        return task.IsCompleted;
    }

    /// <summary>Runs until a task of a node has ended, and throws its exception.</summary>
    public void Await(Task task)
    {
        Simulation.RunUntil(() => task.IsCompleted, Patience);
        task.GetAwaiter().GetResult();
    }

    public T Await<T>(Task<T> task)
    {
        Await((Task)task);
        return task.GetAwaiter().GetResult();
    }

    public void Dispose() => Simulation.Dispose();

    // Other nodes know a released program by its shorter status.
    private object AsSent(object message) =>
        message is StatusReply reply && At(reply.Status.Node) is { IsUp: true, Node.Root: null }
            ? reply with { Status = reply.Status with { Purge = null } }
            : message;
}
