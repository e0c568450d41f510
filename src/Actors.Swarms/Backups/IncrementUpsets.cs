using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>What increments must survive beside the faults: deletions, deleted ranges, purges and an accepted loss.</summary>
internal sealed class IncrementUpsets
{
    private const string Cleared = "an increment had a deleted range";
    private const string Purged = "an increment followed a purge";
    private const string Lost = "an increment followed an accepted loss";

    private static readonly GroupId Group = new(Scribbles.Group);

    private readonly SimCluster _cluster;
    private readonly IncrementRules _rules;
    private readonly SeededRandom _random;
    private readonly string _keyspace;
    private bool _hasPurged;
    private int _matches;

    /// <summary>Adds the group of the <see cref="Scribbles"/> to the settings of the cluster.</summary>
    /// <param name="keyspace">Some of its keys come and go, while its ranges move.</param>
    public IncrementUpsets(SimCluster cluster, IncrementRules rules, string keyspace)
    {
        (_cluster, _rules, _keyspace, _random) = (cluster, rules, keyspace, cluster.Simulation.RandomFor("upsets"));
        var logLimit = _random.Chance(0.3) ? 4_000 : 1 << 20;       // the notes overflow with the small one
        cluster.Settings = cluster.Settings.WithCopies(Scribbles.Group, group => group with
        {
            StateMachine = () => new Scribbles(),
            Commit = CommitRule.Majority,
            LogLimitBytes = logLimit,
        });
        Array.ForEach([Cleared, Purged, Lost], Simulation.Sometimes);
        rules.Matched += point =>
        {
            _matches++;
            var replaced = point.Parts.FirstOrDefault(part => part.Name == Scribbles.Group)?.Replaced?.OpenRanges(rules.Cipher);
            if (replaced is [{ From.Length: > 1 }])
                Simulation.Reached(Cleared);
            if (_hasPurged)
                Simulation.Reached(Purged);
        };
    }

    private Simulation Simulation => _cluster.Simulation;

    public async Task ChangeAsync(ClusterNode node)
    {
        var (keys, key) = (CauseChains.KeysOf(node, _keyspace), $"x{_random.Next(8)}");
        Task toggle = _random.Chance(0.5) ? keys.TryPutAsync(key, "") : keys.TryDeleteAsync(key);
        await Task.WhenAll(toggle, ScribbleAsync(node)).ConfigureAwait(false);
        if (!_random.Chance(0.02))
            return;
        await node.ClientOf(Group).Operations.BeginPurgeAsync(default).ConfigureAwait(false);
        _hasPurged = true;
    }

    /// <summary>One replica misses writes that increments save. The group then continues from that replica alone.</summary>
    /// <param name="check">Checks the rules.</param>
    public void LoseWrites(Action check)
    {
        AwaitMatch(check);
        var holders = _cluster.Root.Group(Group)!.Nodes;
        var survivor = _cluster[holders[_random.Next(holders.Count)].Value];
        Simulation.Network.Drops = (to, message) => to == survivor.Machine.Id && IsOfReplicas(message);
        AwaitMatch(check);
        Simulation.Network.Drops = (_, message) => IsOfReplicas(message);
        Simulation.RunFor(TimeSpan.FromSeconds(4));
        var acceptance = AcceptLossAsync(survivor);
        _cluster.Ends(acceptance, TimeSpan.FromSeconds(30));
        Simulation.Network.Drops = null;
        AwaitMatch(check);
        AwaitMatch(check);
        if (acceptance.IsCompletedSuccessfully)
            Simulation.Reached(Lost);

        // Idle groups wake when they miss the beats of a node.
        static bool IsOfReplicas(object message) => message is NodeBeat || (message is ReplicaMessage m && m.Group == Group);
    }

    private static async Task AcceptLossAsync(SimMember at) =>
        await at.Admin.AcceptLossAsync(await at.Admin.PlanLossAsync(Group, at.Name).ConfigureAwait(false)).ConfigureAwait(false);

    private async Task ScribbleAsync(ClusterNode node)
    {
        for (var left = 1 + _random.Next(4); left > 0; left--)
            await node.ClientOf(Group).TrySubmitAsync(Scribbles.Draw(_random)).ConfigureAwait(false);
    }

    private void AwaitMatch(Action check)
    {
        var before = _matches;
        _cluster.Require("Increments Continue", () =>
        {
            var node = _cluster.Running.First().Node;
            Simulation.After(TimeSpan.Zero, () => node.Jobs.Start("scribble", _ => ScribbleAsync(node)));
            check();
            return _matches > before + 1 ? null : $"{_rules.Record}";
        });
    }
}
