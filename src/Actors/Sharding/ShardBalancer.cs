using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Event;

namespace Actors.Sharding;

/// <summary>Keeps one keyspace in shape: it hands ranges over, moves copies, splits and merges.</summary>
/// <remarks>Its rounds run on the node that leads the group with the maps. Two nodes at once do no harm.</remarks>
internal sealed class ShardBalancer
{
    private static readonly TimeSpan PausePerShard = TimeSpan.FromMilliseconds(5);     // a round asks every node about every shard

    private readonly KeyspaceSettings _settings;
    private readonly Keyspace _keyspace;
    private readonly BalanceSwitch _switch;
    private readonly Jobs _jobs;
    private readonly ILoggingAdapter _log;
    private readonly CopyPlacer _placer;
    private readonly RangeMover _mover;
    private readonly Action _reshape;
    private volatile IReadOnlyList<ShardLook> _measured = [];

    /// <param name="settings">The settings.</param>
    /// <param name="keyspace">The keyspace on this node.</param>
    /// <param name="balance">The operator's wishes.</param>
    /// <param name="replaceAfter">How long a node must be down before other nodes take its place.</param>
    /// <param name="jobs">Runs what takes longer than a round.</param>
    /// <param name="log">Gets a line for each step.</param>
    public ShardBalancer(
        KeyspaceSettings settings, Keyspace keyspace, BalanceSwitch balance, TimeSpan replaceAfter, Jobs jobs, ILoggingAdapter log)
    {
        (_settings, _keyspace, _switch, _jobs, _log) = (settings, keyspace, balance, jobs, log);
        _placer = new CopyPlacer(id => (GroupHandle)keyspace.Group(id), keyspace.Time, replaceAfter);
        _mover = new RangeMover(
            keyspace.Table!, keyspace.Group, keyspace.Time, line => log.Info("keyspace '{0}': {1}", settings.Name, line))
        {
            ChunkBytes = settings.Pace.ChunkBytes,
        };
        var reshaper = new ShardReshaper(() => Settings, keyspace, log);
        _reshape = jobs.OnDemand($"reshape {settings.Name}", stop => reshaper.ContinueAsync(_measured, stop));
    }

    /// <summary>Null where the nodes are those of the settings.</summary>
    public IShardNodes? Cluster { get; init; }

    public KeyspaceSettings Settings => Cluster?.Present(_settings) ?? _settings;

    public Keyspace Keyspace => _keyspace;

    /// <summary>The nodes that may hold each shard.</summary>
    public IEnumerable<(GroupId Shard, IReadOnlyList<NodeId> Nodes)> NodesOfShards() =>
        Settings is var settings && _keyspace.Map is { } map ? map.Groups.Select(shard => (shard.Group, settings.NodesOf(shard.Home))) : [];

    /// <summary>Called while another node leads.</summary>
    public void Rest() => _placer.Rest();

    /// <summary>Continues the hand-overs that the map names. A new hand-over does not wait for the others.</summary>
    public void HandOver()
    {
        if (_keyspace.Map?.Moves.Any(move => move.IsUnderWay) is true)
            _jobs.Start($"hand over ranges of {Settings.Name}", _ => MoveAsync());
    }

    /// <summary>Looks at all shards, and takes the next steps.</summary>
    /// <exception cref="OperationFailedException">The group with the maps does not answer.</exception>
    public async Task BalanceAsync(CancellationToken stop)
    {
        await RecoverAsync().ConfigureAwait(false);
        var survey = await SurveyAsync().ConfigureAwait(false);
        await Task.WhenAll(survey.Looks.Where(look => look.IsInDoubt).Select(look => ConfirmAsync(look.Shard.Group))).ConfigureAwait(false);
        if (await _switch.IsOnAsync().ConfigureAwait(false))
        {
            var steps = survey.Plan();
            await Task.WhenAll(steps.Select(TakeAsync)).ConfigureAwait(false);
            if (steps.Count == 0 && !survey.Looks.Any(look => look.Shard.IsChanging || look.IsRestoring))
            {
                _measured = survey.Looks;
                _reshape();
            }
        }
        else
        {
            // A decommission is an order of its own.
            var steps = survey.Homes.SelectMany(home => home.Placement.Plan([.. home.Shards.Where(HasLeavingNode)]));
            await Task.WhenAll(steps.Where(step => step.Action is not PlacementAction.Lead).Select(TakeAsync)).ConfigureAwait(false);
        }

        await Task.Delay(survey.Looks.Count * PausePerShard, _keyspace.Time, stop).ConfigureAwait(false);
    }

    /// <summary>What happens to a shard next, or what keeps it where it is.</summary>
    public async Task<string> WhyAsync(GroupId shard) => await _switch.IsOnAsync().ConfigureAwait(false)
        ? (await SurveyAsync().ConfigureAwait(false)).Why(shard)
        : "balancing is off ('actors balance on')";

    public async Task<ShardSurvey> SurveyAsync()
    {
        var drained = await _switch.DrainedAsync().ConfigureAwait(false);

        // A new machine may take the name of a decommissioned node, and must get shards.
        foreach (var removed in drained.Intersect(Cluster?.Leaving ?? []).Except(Settings.Nodes))
            await _switch.DrainAsync(removed, isDrained: false).ConfigureAwait(false);
        return await _placer.SurveyAsync(Settings, _keyspace.Map, drained.Concat(Cluster?.Leaving ?? [])).ConfigureAwait(false);
    }

    private bool HasLeavingNode(PlacedShard shard) => Cluster?.Leaving.Any(shard.Nodes.Contains) is true;

    private async Task MoveAsync()
    {
        try
        {
            if (await _keyspace.Table!.LossAsync().ConfigureAwait(false) <= _keyspace.Map!.LossAt)
                await _mover.RunAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationFailedException or MalformedException)
        {
            _log.Warning("keyspace '{0}': no range can be handed over now: {1}", Settings.Name, e.Message);
        }
    }

    private async Task RecoverAsync()
    {
        if (_keyspace.Map is not { } map || (await _keyspace.Table!.LossAsync().ConfigureAwait(false) is var loss && loss <= map.LossAt))
            return;
        try
        {
            await _mover.RecoverAsync(loss, map).ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            _log.Warning("keyspace '{0}': the map may be an earlier one, so no range is handed over: {1}", Settings.Name, e.Message);
        }
    }

    private async Task ConfirmAsync(GroupId shard)
    {
        try
        {
            await _mover.ConfirmAsync(shard).ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            _log.Warning("the range of {0} cannot be confirmed now: {1}", shard, e.Message);
        }
    }

    private async Task TakeAsync(PlacementStep step)
    {
        try
        {
            await _placer.TakeAsync(step).ConfigureAwait(false);
            var action = step.Action switch { PlacementAction.Join => "joins", PlacementAction.Remove => "leaves", _ => "leads" };
            _log.Info("balance: {0} {1} {2}", step.Node, action, step.Group);
        }
        catch (OperationFailedException e)
        {
            _log.Warning("balance: {0} does not change: {1}", step.Group, e.Message);
        }
    }
}
