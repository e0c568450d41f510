using Actors.Broadcast;
using Actors.Clustering;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Order;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>The settings of a node in a <see cref="SimCluster"/>, with the defaults of a settings file.</summary>
internal sealed record SimSettings
{
    public IReadOnlyList<NodeId> InitialNodes { get; init; } = [];

    /// <summary>Returns addresses, as a name in DNS does. By default those of all nodes that run.</summary>
    public Func<IEnumerable<string>>? Seeds { get; init; }

    /// <summary><c>actors.nodes</c>. With it, the node has no seeds by default.</summary>
    public IReadOnlyList<NodeId> Listed { get; init; } = [];

    /// <summary>True for a program from before the root. It needs <see cref="Listed"/>.</summary>
    public bool IsReleased { get; init; }

    /// <summary>True for a node of a second cluster with the same name.</summary>
    public bool IsStranger { get; init; }

    public UInt128? ClusterId { get; init; }

    public string Zone { get; init; } = "";

    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Without the system groups.</summary>
    public IReadOnlyList<GroupSettings> Groups { get; init; } = [];

    public IReadOnlyList<KeyspaceSettings> Keyspaces { get; init; } = [];

    /// <summary>The groups that the program adds at the end of its start, as a projection does.</summary>
    public IReadOnlyList<GroupSettings> LateGroups { get; init; } = [];

    /// <summary>How long the program takes to start. Until then, the node does not report what it lacks.</summary>
    public TimeSpan StartTime { get; init; }

    /// <summary>A validated broadcast group. The nodes get the system group that it needs, and the caller starts it.</summary>
    public BroadcastSettings? Broadcast { get; init; }

    /// <summary>True when the nodes need the register for the views of broadcast groups.</summary>
    public bool HasAgreedViews => Broadcast?.MayJoin is not null;

    /// <summary>True when the nodes need the directory even if no group begins under it, as for a change of protocol.</summary>
    public bool HasDirectory { get; init; }

    /// <summary>Changes the parts before each start.</summary>
    public Func<NodeParts, NodeParts> Parts { get; init; } = same => same;

    public bool IsOpen => Listed.Count == 0 || Seeds is not null;

    public IReadOnlyList<NodeId> FirstNodes => InitialNodes.Count > 0 ? InitialNodes : Listed;

    /// <summary>Initial nodes <c>n1</c> to <c>nN</c>, and no groups.</summary>
    public static SimSettings Of(int nodes) => new() { InitialNodes = Names(nodes) };

    public static NodeId[] Names(int count) => [.. Enumerable.Range(1, count).Select(i => new NodeId($"n{i}")).Order()];

    /// <summary>Adds a key-value group with three copies.</summary>
    public SimSettings WithCopies(string name, Func<GroupSettings, GroupSettings>? change = null) =>
        WithMembers(name, [.. FirstNodes.Take(3)], group => (change ?? (same => same))(group with { Copies = 3 }));

    /// <summary>Adds a key-value group on named nodes.</summary>
    public SimSettings WithMembers(string name, IReadOnlyList<NodeId> members, Func<GroupSettings, GroupSettings>? change = null)
    {
        var group = Patient(new GroupSettings { Id = new(name), InitialMembers = members, StateMachine = () => new KeyValueMachine() });
        return this with { Groups = [.. Groups, change?.Invoke(group) ?? group] };
    }

    /// <summary>Adds a key-value keyspace whose shards every node may hold.</summary>
    public SimSettings WithKeyspace(string name, int shards, Func<GroupSettings, GroupSettings>? change = null)
    {
        var keyspace = new KeyspaceSettings
        {
            Name = name,
            Shards = shards,
            Nodes = [],
            StateMachine = () => new KeyValueMachine(),
            Group = group => change?.Invoke(Patient(group)) ?? Patient(group),
        };
        return this with { Keyspaces = [.. Keyspaces, keyspace] };
    }

    /// <summary>Gives all groups and keyspaces another state machine.</summary>
    public SimSettings WithMachine(Func<IStateMachine> machine) => this with
    {
        Groups = [.. Groups.Select(group => group with { StateMachine = machine })],
        Keyspaces = [.. Keyspaces.Select(keyspace => keyspace with { StateMachine = machine })],
    };

    /// <summary>The groups, and the system groups that they need.</summary>
    public List<GroupSettings> AllGroups()
    {
        List<NodeId> few = [.. FirstNodes.Take(Beginnings.SystemCopies(FirstNodes.Count))];
        List<GroupSettings> system = [];
        if (HasDirectory || Groups.Any(group => group.Authority is ViewAuthority.Directory))
            system.Add(DirectoryMachine.Group(few));
        if (Keyspaces.Count > 0)
            system.Add(ReplicatedRegister.GroupOn(ShardMaps.Group, few));
        if (HasAgreedViews)
            system.Add(ReplicatedRegister.GroupOn(ReplicatedRegister.Views, few));
        return [.. Groups, .. system.Select(group => Patient(group) with { HasDefaultMembers = true }), .. BroadcastLogs(few)];
    }

    private IEnumerable<GroupSettings> BroadcastLogs(List<NodeId> few)
    {
        if (Broadcast is not { Spec.OrderedBy: Orderer.Log } group)
            return [];
        var members = group.AllNodes ? few : group.Members;
        var log = ReplicatedOrderer.GroupFor(group.Id, members, group.HeartbeatInterval, group.ElectionTimeout);
        return [Patient(log) with { HasDefaultMembers = group.AllNodes }];
    }

    /// <summary>Makes the root <see cref="Patient"/>, and gives it a short log.</summary>
    public static NodeParts WithPatientRoot(NodeParts parts) => parts with
    {
        Between = send => message => send(message is StartGroup { Settings: var group } && group.Id == ReservedGroups.Root
            ? new StartGroup(Patient(group) with { LogLimitBytes = 4_000 })
            : message),
    };

    /// <summary>Gives a group longer time-outs, because heartbeats are most of the work of a run.</summary>
    public static GroupSettings Patient(GroupSettings group) => group with
    {
        HeartbeatInterval = TimeSpan.FromMilliseconds(300),
        ElectionTimeout = TimeSpan.FromSeconds(1),
        KickAfter = TimeSpan.FromSeconds(2),
    };
}
