using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>Releases add a group or keyspace to the program and remove it, while nodes increment a key of it.</summary>
/// <remarks>Create it before the first node. An operator may try to delete the name at any moment.</remarks>
internal sealed class ClusterReleases
{
    private const string Deleted = "a retired group was deleted";
    private const string RolledBack = "a retired group served again after a rollback";

    public static readonly string[] Events = [Deleted, RolledBack];

    private readonly SimCluster _cluster;
    private readonly SeededRandom _random;
    private readonly bool _isKeyspace;
    private readonly Dictionary<(Incarnation, long), SimSettings> _programs = [];       // of each start
    private readonly Dictionary<GroupId, long> _counts = [];        // the highest answer in each generation
    private readonly HashSet<GroupId> _wasRetired = [];
    private string _name = "feature";

    public ClusterReleases(SimCluster cluster, SeededRandom random)
    {
        _cluster = cluster;
        _random = random;
        _isKeyspace = random.Chance(0.3);
        cluster.Started += (member, _) =>
        {
            if (member.Node is not { Root: { } root } node || member.Settings.IsStranger)
                return;
            _programs[(root.Local.Card.Incarnation, root.Local.Card.Start)] = member.Settings;
            root.Greeter.Followed += OnRoot;
            if (Has(member.Settings, _name))
                node.Jobs.Repeat("count", TimeSpan.FromSeconds(1 + random.NextDouble()), _ => CountAsync(node));
        };
    }

    /// <summary>True while the cluster has data that the present release lacks. Nothing repairs or moves its copies.</summary>
    public bool HasLeftovers => !Has(_cluster.Settings, _name) && DeclaredSet.In(_cluster.Root).Any(set => set.Name == _name);

    /// <summary>Restarts all nodes with a program that has the name if the present one lacks it, and the other way round.</summary>
    /// <param name="between">Runs after each restart.</param>
    public void RollOut(Action between)
    {
        var adds = !Has(_cluster.Settings, _name);
        if (adds && _cluster.Root.DefinitionOf(_name, isKeyspace: true) is not null)
            _name += "x";       // a program cannot declare a deleted keyspace
        _cluster.Settings = Changed(_cluster.Settings, adds);
        foreach (var member in _cluster.Members.Where(member => !member.Settings.IsStranger).OrderBy(_ => _random.Next()).ToList())
        {
            member.Settings = Changed(member.Settings, adds);
            if (!member.IsOn)
                continue;
            member.Start();
            between();
        }
    }

    public async Task DeleteAsync(SimMember at)
    {
        await at.Admin.DeleteRetiredAsync(_name, _isKeyspace).ConfigureAwait(false);
        _cluster.Simulation.Reached(Deleted);
    }

    /// <summary>The count may fall once, if this group holds it.</summary>
    public void OnLoss(GroupId group)
    {
        if (_cluster.GroupOf(_name, "count") == group)
            _counts.Clear();
    }

    private static bool Has(SimSettings program, string name) =>
        program.Groups.Concat(program.LateGroups).Any(group => group.Id.Value == name) || program.Keyspaces.Any(each => each.Name == name);

    private SimSettings Changed(SimSettings program, bool adds)
    {
        program = program with { StartTime = TimeSpan.FromSeconds(3 * _random.NextDouble()) };
        if (!adds)
            return program with { LateGroups = [], Keyspaces = [.. program.Keyspaces.Where(each => each.Name != _name)] };
        return _isKeyspace ? program.WithKeyspace(_name, 1) : program with { LateGroups = [program.WithCopies(_name).Groups[^1]] };
    }

    private void OnRoot(RootCopy copy)
    {
        foreach (var retired in RetiredGroup.In(copy).Where(each => each.IsRetired))
        {
            _wasRetired.Add(copy.PresentOf(new GroupId(retired.Name)));
            foreach (var node in retired.Records.SelectMany(record => record.Nodes).Where(node => !copy.IsGone(node)))
            {
                var card = copy.Nodes[node].Card;
                _cluster.Simulation.World.Require(
                    !Has(_programs[(card.Incarnation, card.Start)], retired.Name),
                    "Only Removed Groups Retire",
                    $"{retired.Subject} is retired, and the program of {node} has it");
            }
        }
    }

    private async Task CountAsync(ClusterNode node)
    {
        if (node.Replication.FindKeys(_name) is not { } keys)
            return;
        var id = node.SettingsOf(new GroupId(_name))?.Id ?? new GroupId(_name);
        var (before, wasRetired) = (_counts.GetValueOrDefault(id), _wasRetired.Contains(id));
        var result = await new KeyValueClient(keys).TryIncrementAsync("count"u8.ToArray()).ConfigureAwait(false);
        if (result.Outcome is not Outcome.Ok)
            return;
        _cluster.Simulation.World.Require(result.Number > before, "Linearizability", $"{id} counts {result.Number} after {before}");
        _counts[id] = Math.Max(_counts.GetValueOrDefault(id), result.Number);
        if (wasRetired && before > 0)
            _cluster.Simulation.Reached(RolledBack);
    }
}
