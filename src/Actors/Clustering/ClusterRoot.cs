using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Actors.Storage;

namespace Actors.Clustering;

/// <summary>The parts of a node that deal with the root, and their jobs. <c>docs/cluster.md</c> has the rules.</summary>
internal sealed class ClusterRoot : IShardNodes
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ClusterNode _self;
    private readonly NodeParts _parts;

    /// <summary>Reads what the store has. Nothing runs before <see cref="Start"/>.</summary>
    public ClusterRoot(ClusterNode self, NodeParts parts, ClusterSettings settings, NodeDisk disk)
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
            Restores = parts.Backups.RestoreFrom is not null,
        };
        DiskWatch = new DiskWatch(parts.Clock);
        Local = new LocalRoot(settings, card, store);
        Greeter = new Greeter(self, parts, Local, store);
        Decommissions = new Decommissions(self, this);
        Backups = new ClusterBackups(self, parts);
        Absences = new AbsenceReporter(Local, Table, self.Replication, disk.Store, self.ClientOf);
        RetiredDeletions = new RetiredDeletions(Local, Table, self.ClientOf, parts.Time);
        self.Replication.CompletePurge = new PurgeList(Local, Table, self.ClientOf).CompleteAsync;
    }

    public ClusterSettings Settings { get; }

    public DiskWatch DiskWatch { get; }

    public LocalRoot Local { get; }

    public Greeter Greeter { get; }

    public RootTable Table => Greeter.Table;

    public Decommissions Decommissions { get; }

    public ClusterBackups Backups { get; }

    public AbsenceReporter Absences { get; }

    public RetiredDeletions RetiredDeletions { get; }

    public IEnumerable<NodeId> Leaving => Local.Copy.Nodes.Values.Where(node => node.IsLeaving).Select(node => node.Name);

    public IReadOnlyList<(GroupId Group, NodeId Node)> Copies => RecordedLoad.CopiesIn(Local.Copy);

    public JoinBudget Joins => RecordedLoad.JoinsIn(Local.Copy);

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
        if (Settings.Listed.Count > 0)
            _self.Jobs.Start("look for released nodes", SurveyAsync);
    }

    /// <summary>The nodes that answer now.</summary>
    public async Task<IReadOnlySet<NodeId>> UpAsync() =>
        (await AskAllNodesAsync().ConfigureAwait(false)).Select(replica => replica.Node).Append(_self.Id).ToHashSet();

    public async Task<NodeList> ListAsync() => await ListAsync(await AskAllNodesAsync().ConfigureAwait(false)).ConfigureAwait(false);

    /// <param name="answers">Any answers of the nodes that are up.</param>
    public async Task<NodeList> ListAsync(IEnumerable<ReplicaStatus> answers)
    {
        var up = answers.ToLookup(replica => replica.Node);
        IReadOnlyList<(NodeId Name, bool IsUp)> awaited = [];
        await Greeter.RunAsync(() => awaited = Local.Identity is null ? Greeter.AwaitedNodes() : []).ConfigureAwait(false);
        var copy = Local.Copy;
        var groups = copy.Groups.Values.SelectMany(group => group.Nodes, (group, node) => (node, group.Group))
            .ToLookup(held => held.node, held => held.Group.Name);
        var nodes =
            from name in Local.Nodes.Union(copy.Nodes.Keys).Union(awaited.Select(node => node.Name)).Order()
            let record = copy.Node(name) ?? new NodeRecord(name == _self.Id ? Local.Card : new NodeCard(name), NodeState.Joining)
            select new NodeStatus(name, record.State, name == _self.Id || up.Contains(name) || awaited.Contains((name, true)))
            {
                Address = Settings.Network.AddressOf(name) ?? record.Card.Address,
                Zone = record.Card.Zone,
                Tags = record.Card.Tags,
                Groups = [.. groups[name]],
            }.WithVersionsOf(up[name].FirstOrDefault());
        return new NodeList(copy.Cursor > 0 ? ClusterIdentity.TextOf(Local.Identity!.Id) : "", Local.Condition, [.. nodes]);
    }

    // Each node says itself whether it may hold shards, because the settings of older nodes do not name it.
    public KeyspaceSettings Present(KeyspaceSettings keyspace)
    {
        var cards = Local.Copy.Nodes.Values.Where(node => node.State is not NodeState.Removed).Select(node => node.Card).ToList();
        var holders = cards.FindAll(card => card.Keyspaces.Contains((keyspace.Name, true)));
        return !keyspace.IsOpen || holders.Count == 0 || !Local.Copy.Cluster.IsSettled ? keyspace : keyspace with
        {
            Nodes = [.. holders.Select(card => card.Name)],
            AwaitedNodes = Local.Copy.Usable.Count(card => card.Keyspaces.All(each => each.Name != keyspace.Name)),
            Zones = cards.Where(card => card.Zone.Length > 0).ToDictionary(card => card.Name, card => card.Zone),
        };
    }

    // In a roll-out that adds the keyspace, its first node would get all shards.
    public bool MayBegin(KeyspaceSettings keyspace)
    {
        var said = Local.Copy.Usable.Select(card => (card.Name, Word: card.Keyspaces.FirstOrDefault(each => each.Name == keyspace.Name)))
            .ToList();
        var holders = said.Count(node => node.Word.MayHold);
        return !keyspace.IsOpen || (Local.Copy.Cluster.IsSettled && holders > 0 && Present(keyspace).HasEnoughRegions
            && (holders >= Quorum.Majority(said.Count) || said.TrueForAll(node => node.Word.Name is not null)));
    }

    private async Task<IEnumerable<ReplicaStatus>> AskAllNodesAsync()
    {
        // A released node does not know the root.
        IEnumerable<GroupId> groups = Local.Copy.Cluster.IsSettled ? [ReservedGroups.Root] : [ReservedGroups.Root, .. Local.Replicas.Keys];
        return (await Task.WhenAll(groups.Select(StatusAsync)).ConfigureAwait(false)).SelectMany(replicas => replicas);
    }

    private Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId group) =>
        _self.ClientOf(group).StatusAsync(Placer.StatusTimeout, asksAll: true);

    private async Task LookUpSeedsAsync(CancellationToken stop)
    {
        if (!Greeter.Searches)
            return;
        var (addresses, isComplete) = await Settings.Seeds(stop).ConfigureAwait(false);
        Greeter.SetSeeds(addresses, isComplete);
    }

    // Released nodes answer no greeting. Until the root exists, their status shows that they run and which groups they hold.
    private async Task SurveyAsync(CancellationToken stop)
    {
        await Task.Delay(Pause, _self.Time, stop).ConfigureAwait(false);
        while (Local.Identity is null)
        {
            var asked = Local.Absent.Keys.Concat(Local.IsReleased ? [] : Local.Replicas.Keys.Take(3)).Distinct().Order();
            await Task.WhenAll(asked.Select(SurveyAsync).Append(Task.Delay(Pause, _self.Time, stop))).ConfigureAwait(false);
        }
    }

    private async Task SurveyAsync(GroupId group)
    {
        var answers = (await StatusAsync(group).ConfigureAwait(false)).Where(each => each.Role is not ReplicaRole.OutOfService).ToList();
        if (answers.Exists(each => each.HighestLevel < GroupLevel.MetadataGroup))
            Local.IsReleased = true;
        var asked = _self.SettingsOf(group) is { HasDefaultMembers: false } named && group == GroupSettings.Directory
            ? named.InitialMembers
            : Settings.InitialNodes;
        if (answers.Exists(each => each.LastIndex > 0 || each.Purge is { HasData: true } && each.Role is ReplicaRole.Outside))
            Local.Absent.TryRemove(group, out _);
        else
            Local.Absent[group] = !asked.Except(answers.Select(each => each.Node)).Any();
    }
}
