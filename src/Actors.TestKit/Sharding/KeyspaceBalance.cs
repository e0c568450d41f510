using Actors.Membership;
using Actors.Sharding;

namespace Actors.TestKit;

/// <summary>Moves the copies of the shards between the nodes while their ranges move. An operator drains one node after the other, and silent nodes are replaced soon.</summary>
/// <param name="simulation">The run.</param>
/// <param name="settings">The keyspace.</param>
/// <param name="outside">The node on which the balancer runs.</param>
internal sealed class KeyspaceBalance(Simulation simulation, KeyspaceSettings settings, OutsideNode outside)
{
    /// <summary>An event that a good sweep must see.</summary>
    public const string CopyMoved = "a copy of a shard moved to another node";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromSeconds(2);

    private readonly CopyPlacer _placer = new(outside.Handle, outside.Time, ReplaceAfter);
    private readonly SeededRandom _random = simulation.RandomFor("drain");
    private NodeId[] _drained = [];
    private ShardSurvey? _settled;      // the last survey with the present drained nodes, if it left nothing to do

    /// <summary>Balances until the run ends. The drained node changes until <paramref name="isCalm"/>.</summary>
    public async Task RunAsync(Func<bool> isCalm)
    {
        for (; ; await Task.Delay(Interval, outside.Time).ConfigureAwait(false))
        {
            if (!isCalm() && settings.Nodes.Count > settings.CopiesWanted && _random.Chance(0.3))
                (_drained, _settled) = (_random.Chance(0.2) ? [] : [settings.Nodes[_random.Next(settings.Nodes.Count)]], null);
            var survey = await _placer.SurveyAsync(settings, outside.Keyspace.Map, _drained).ConfigureAwait(false);
            var steps = survey.Plan();
            _settled = steps.Count == 0 && survey.Looks.All(IsWhole) ? survey : null;
            await Task.WhenAll(steps.Select(TakeAsync)).ConfigureAwait(false);
        }
    }

    /// <summary>True when the balancer has looked at all groups of the keyspace, and has nothing to do.</summary>
    public async Task<bool> HasEndedAsync()
    {
        var map = await outside.Table.ReadAsync().ConfigureAwait(false);
        outside.Keyspace.Open(map);
        if (_settled?.Looks.Count != map.Groups.Count())
            return false;
        var held = settings.Nodes.Except(_drained).Select(node => _settled.Looks.Count(look => look.Shard.Members.Contains(node))).ToList();
        simulation.World.Require(
            _settled.Looks.All(look => look.Shard.Members.Count == settings.CopiesWanted && !look.Shard.Members.Intersect(_drained).Any()) && held.Max() - held.Min() <= 1,
            "Copies Where They Belong",
            $"with {settings.CopiesWanted} copies and [{string.Join(", ", _drained)}] drained: {string.Join("; ", _settled.Looks.Select(look => $"{look.Shard.Group} on {string.Join(", ", look.Shard.Members)}"))}");
        return true;
    }

    private bool IsWhole(ShardLook look)
        => look.Shard is { IsChanging: false, Primary.IsNone: false } shard && shard.Members.Count == shard.Nodes.Count && look.Answered.Count == settings.Nodes.Count;

    private async Task TakeAsync(PlacementStep step)
    {
        var refusal = await _placer.TakeAsync(step).ConfigureAwait(false);
        simulation.Note($"balance: {step} {refusal}");
        if (refusal.Length == 0 && step.Action is PlacementAction.Remove)
            simulation.Reached(CopyMoved);
    }
}
