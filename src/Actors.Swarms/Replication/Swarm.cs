namespace Actors.Swarms;

/// <summary>A protocol that is tested under many kinds of faults at once. Each seed is one run, and chooses sizes, settings, faults and workload.</summary>
/// <param name="Protocol">The protocol's name on the command line, such as <c>primary-backup</c>.</param>
/// <param name="Run">Runs one seed, with the values that it must not choose, a plan of faults that replaces its own (or null), and trace settings.</param>
internal sealed record Swarm(string Protocol, Func<long, SwarmOptions, FaultPlan?, SimulationOptions, SwarmRun> Run)
{
    /// <summary>The seeds up to here are known to find rare mistakes. Faults that would shift their runs begin above it.</summary>
    internal const int RecordedSeeds = SimNode.RecordedSeeds;

    /// <summary>Primary-backup; see <see cref="GroupSwarm"/>.</summary>
    public static readonly Swarm PrimaryBackup = new("primary-backup", GroupSwarm.Run);

    /// <summary>Primary-backup with <c>durability = memory</c> and <c>commit = one</c>. It may lose writes, but must report every loss. See <see cref="GroupSwarm"/>.</summary>
    public static readonly Swarm Lossy = new("lossy", (seed, options, plan, simulation) => GroupSwarm.Run(seed, options with { IsLossy = true }, plan, simulation));

    /// <summary>A chain whose views come from a directory, with the same faults and workload; see <see cref="GroupSwarm"/>.</summary>
    public static readonly Swarm Chain = new(
        "chain", (seed, options, plan, simulation) => GroupSwarm.Run(seed, options with { Protocol = Replication.Protocol.Chain }, plan, simulation));

    /// <summary>A chain in which all links answer reads: <c>reads = any</c>.</summary>
    public static readonly Swarm Craq = new("craq", CraqSwarm.Run) { HasMembers = false, FullRunEvery = CraqSwarm.FullRunEvery };

    /// <summary>A group that changes its protocol, commit rule, authority and reads while clients write.</summary>
    public static readonly Swarm Change = new("change", ChangeSwarm.Run) { HasMembers = false };

    /// <summary>A view of two that loses a disk.</summary>
    internal static readonly Swarm Disks = new("disks", DiskSwarm.Run) { HasMembers = false };

    /// <summary>One disk or all disks of a group become slow.</summary>
    internal static readonly Swarm SlowDisks = new("slow-disks", SlowDiskSwarm.Run) { HasMembers = false };

    /// <summary>A group that fills some or all of its disks.</summary>
    internal static readonly Swarm FullDisks = new("full-disks", SpaceSwarm.Run) { HasMembers = false };

    /// <summary>Reliable links between two actors; see <see cref="DeliverySwarm"/>.</summary>
    public static readonly Swarm Delivery = new("delivery", DeliverySwarm.Run) { HasMembers = false };

    /// <summary>Broadcast in a group; see <see cref="BroadcastSwarm"/>.</summary>
    public static readonly Swarm Broadcast = new("broadcast", BroadcastSwarm.Run);

    /// <summary>Broadcast in a group in which fewer than a third of the members lie.</summary>
    public static readonly Swarm Byzantine = new("byzantine", ByzantineSwarm.Run) { HasMembers = false };

    /// <summary>Broadcast by Plumtree over the partial views of HyParView.</summary>
    public static readonly Swarm Plumtree = new("plumtree", PlumtreeSwarm.Run) { HasMembers = false };

    /// <summary>Ranges that move between the shards of a keyspace; see <see cref="KeyspaceSwarm"/>.</summary>
    public static readonly Swarm Keyspace = new("keyspace", KeyspaceSwarm.Run) { HasMembers = false };

    /// <summary>A cluster whose machines come and go; see <see cref="ClusterSwarm"/>.</summary>
    public static readonly Swarm Cluster = new("cluster", ClusterSwarm.Run) { HasMembers = false };

    /// <summary>Regions that are added, mistyped, lost and closed; see <see cref="RegionSwarm"/>.</summary>
    internal static readonly Swarm Regions = new("regions", RegionSwarm.Run) { HasMembers = false };

    /// <summary>Backups and restores of a whole cluster; see <see cref="BackupSwarm"/>.</summary>
    internal static readonly Swarm Backup = new("backup", BackupSwarm.Run) { HasMembers = false };

    /// <summary>Messages and timers of typed state machines; see <see cref="BankSwarm"/>.</summary>
    internal static readonly Swarm Bank = new("bank", BankSwarm.Run) { HasMembers = false };

    /// <summary>Transactions and keys that expire; see <see cref="TransactionSwarm"/>.</summary>
    internal static readonly Swarm Transactions = new("transactions", TransactionSwarm.Run) { HasMembers = false };

    /// <summary>Groups and keyspaces whose state machine runs once; see <see cref="RunOnceSwarm"/>.</summary>
    internal static readonly Swarm RunOnce = new("run-once", RunOnceSwarm.Run) { HasMembers = false };

    /// <summary>All protocols, the default one first.</summary>
    public static readonly IReadOnlyList<Swarm> All =
    [
        PrimaryBackup, Chain, Craq, Change, Disks, Lossy, Delivery, Broadcast, Byzantine, Plumtree, Keyspace, Cluster, Backup, Bank,
        Transactions, RunOnce, FullDisks, SlowDisks, Regions,
    ];

    /// <summary>False when <see cref="SwarmOptions.Nodes"/> and <see cref="SwarmOptions.Down"/> have no meaning for the protocol.</summary>
    public bool HasMembers { get; init; } = true;

    /// <summary>One in so many seeds is a run that can reach all events. The others are shorter.</summary>
    internal int FullRunEvery { get; init; } = 1;

    /// <summary>The protocol with this name. Null when there is none.</summary>
    public static Swarm? Find(string protocol) => All.FirstOrDefault(swarm => swarm.Protocol == protocol);
}
