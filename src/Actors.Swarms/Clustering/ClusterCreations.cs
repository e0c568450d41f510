using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>Creates and deletes one name again and again, while all nodes increment a key of it. Create it before the first node.</summary>
internal sealed class ClusterCreations : IDefinitionReader
{
    public const string CreatedAgain = "a deleted name served again";

    private const string Name = "made";

    private readonly SimCluster _cluster;
    private readonly Definition _wanted;
    private readonly Protocol _protocol;
    private readonly Dictionary<SimMember, Catalog> _catalogs = [];
    private readonly Dictionary<int, long> _counts = [];        // the highest answer in each generation
    private readonly HashSet<int> _forced = [];

    public ClusterCreations(SimCluster cluster, SeededRandom random)
    {
        (_cluster, _wanted) = (cluster, Definition.Named(Name, isKeyspace: random.Chance(0.3)));
        _protocol = cluster.Settings.Groups[random.Next(cluster.Settings.Groups.Count)].Protocol;
        cluster.Started += (member, _) =>
        {
            if (member.Node.Root is null || member.Settings.IsStranger)
                return;
            var (node, catalog) = (member.Node, _catalogs[member] = member.Node.StartCatalog(this, Akka.Event.NoLogger.Instance));
            node.Jobs.Repeat("count", TimeSpan.FromSeconds(3 + random.NextDouble()), _ => CountAsync(node, catalog));
        };
    }

    public GroupSettings Maps => _cluster.Settings.WithKeyspace(Name, 1).AllGroups().Single(group => group.Id == ShardMaps.Group);

    private Definition? Recorded => _cluster.Root.Created.GetValueOrDefault(_wanted.Key);

    public GroupSettings GroupOf(Definition definition) => _cluster.Settings.WithCopies(Name).Groups[^1] with { Protocol = _protocol };

    public KeyspaceSettings KeyspaceOf(Definition definition) =>
        _cluster.Settings.WithKeyspace(Name, 1).Keyspaces[^1] with
        {
            IsOpen = true,
            Nodes = [.. _cluster.Members.Select(member => member.Name).Distinct()],
        };

    /// <summary>Deletes the name if it exists, and otherwise creates it.</summary>
    public Task ToggleAsync(SimMember at, bool isForced)
    {
        if (Recorded is not { IsDeleted: false, Generation: var generation })
            return _catalogs[at].Creations.CreateAsync(_wanted);
        if (isForced)
            _forced.Add(generation);
        return _catalogs[at].Deletions.DeleteAsync(new(Name, _wanted.IsKeyspace) { Generation = generation, IsForced = isForced });
    }

    /// <summary>Null when each deletion has ended, and has freed the disks.</summary>
    public string? Flaw() => Recorded?.State is DefinitionState.Deleting or DefinitionState.Forced ? $"{_wanted} is still being deleted" : (
        from member in _cluster.Running
        from row in _cluster.Root.Rows.Values
        where row.Key.StartsWith(PlaceRecord.Prefix, StringComparison.Ordinal)
        let id = RootFields.Decode(row.Value, Fields.ReadGroup)
        where _cluster.Root.IsDeleted(id) && member.Holds(id)
        select $"{member} keeps its copy of the deleted {id}").FirstOrDefault();

    /// <summary>The count may fall once, if this group holds it.</summary>
    public void OnLoss(GroupId group)
    {
        if (Recorded is { } made && _cluster.GroupOf(Name, "count") == group)
            _counts.Remove(made.Generation);
    }

    private async Task CountAsync(ClusterNode node, Catalog catalog)
    {
        if (catalog.Find(Name, _wanted.IsKeyspace) is not { Generation: var generation })
            return;
        var (before, isOver) = (_counts.GetValueOrDefault(generation), Recorded?.HasDeleted(generation) is true);
        var keys = new KeyValueClient(node.Replication.FindKeyspace(Name)?.Keys ?? node.Replication.Group(new GroupId(Name)));
        var result = await keys.TryIncrementAsync("count"u8.ToArray()).ConfigureAwait(false);
        if (result.Outcome is not Outcome.Ok)
            return;
        var world = _cluster.Simulation.World;
        world.Require(!isOver || _forced.Contains(generation), "Deleted Groups Serve Nothing", $"{node.Id} wrote generation {generation}");
        world.Require(result.Number > before, "Linearizability", $"generation {generation} counts {result.Number} after {before}");
        _counts[generation] = Math.Max(_counts.GetValueOrDefault(generation), result.Number);
        if (generation > 1)
            _cluster.Simulation.Reached(CreatedAgain);
    }
}
