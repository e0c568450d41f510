using Actors.Balancing;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Clustering;

/// <summary>Builds the parts of a node that deal with the root, and starts their jobs.</summary>
internal sealed class ClusterRoot
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly DiskNode _self;
    private readonly NodeParts _parts;

    /// <summary>Reads what the store has. Nothing runs before <see cref="Start"/>.</summary>
    public ClusterRoot(DiskNode self, NodeParts parts, ClusterSettings settings, NodeDisk disk, Func<BroadcastMoves?> broadcast)
    {
        (_self, _parts, Settings) = (self, parts, settings);
        var store = new RootStore(disk.Store);

        // An old image counts its starts as the original did, unless the clock is ahead of both. A random part tells them apart.
        var start = disk.Start + parts.Random.NextInt64(TimeSpan.TicksPerSecond);
        var card = new NodeCard(parts.Node, disk.Incarnation, start, settings.Network.Address)
        {
            Zone = settings.Zone,
            Tags = settings.Tags,
            IsEdge = settings.IsEdge,
            EdgeAddresses = settings.EdgeAddresses,
            Restores = parts.Backups.RestoreFrom is not null,
        };
        DiskWatch = new DiskWatch(parts.Clock);
        Local = new LocalRoot(settings, card, store) { Damage = disk.Damage };
        Greeter = new Greeter(self, parts, Local, store, DiskWatch);
        Metadata = new ClusterMetadata(self, Local, Greeter, settings.Network);
        ShardNodes = new ShardNodes(Local);
        Decommissions = new Decommissions(self, Metadata, Greeter, broadcast);
        Backups = new ClusterBackups(self, Metadata, parts, () => self.Catalog);
        Absences = new AbsenceReporter(Local, Table, self.Replication, disk.Store, self.ClientOf);
        RetiredDeletions = new RetiredDeletions(Local, Table, self.ClientOf, parts.Time);
        self.Replication.CompletePurge = new PurgeList(Local, Table, self.ClientOf).CompleteAsync;
    }

    public ClusterSettings Settings { get; }

    public DiskWatch DiskWatch { get; }

    public LocalRoot Local { get; }

    public Greeter Greeter { get; }

    public RootTable Table => Greeter.Table;

    public ClusterMetadata Metadata { get; }

    public ShardNodes ShardNodes { get; }

    public Decommissions Decommissions { get; }

    public ClusterBackups Backups { get; }

    public AbsenceReporter Absences { get; }

    public RetiredDeletions RetiredDeletions { get; }

    public void Start()
    {
        Greeter.Start();
        Backups.Start();
        var placer = new GroupPlacer(
            new Placer(_self.ClientOf, _self.Time, _parts.Log), Local, Greeter.Keeper, _self.Time, _parts.ReplaceAfter);
        var moved = new MovedCopies(_self, Local, _parts.Disk!.Store);
        _self.RepeatAsLeader(ReservedGroups.Root, "place the groups", Pause, _ => placer.PlaceAsync());
        _self.RepeatAsLeader(ReservedGroups.Root, "end decommissions", 2 * Pause, _ => Decommissions.EndAsync());
        _self.Jobs.Repeat("delete moved copies", 4 * Pause, _ => moved.DeleteAsync());
        _self.Jobs.Repeat("look up the seeds", 2 * Pause, LookUpSeedsAsync);
        if (Local.Damage is { } damage)
        {
            var replicas = new DamagedReplicas(_self, new Examination(_self, Metadata, Decommissions), damage, _parts.Log);
            _self.Jobs.Repeat("stop damaged replicas", 20 * Pause, _ => replicas.StopUnneededAsync());
        }

        if (Settings.Listed.Count > 0)
            _self.Jobs.Start("look for released nodes", new LegacySurvey(_self, Local, Settings).RunAsync);
    }

    private async Task LookUpSeedsAsync(CancellationToken stop)
    {
        if (!Greeter.Searches)
            return;
        var (addresses, isComplete) = await Settings.Seeds(stop).ConfigureAwait(false);
        Greeter.SetSeeds(addresses, isComplete);
    }
}
