using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Event;

namespace Actors.Sharding;

/// <summary>All shards of a keyspace at about one moment.</summary>
/// <param name="Sets">One for each home, because the shards of a home share its nodes.</param>
internal sealed record KeyspaceSurvey(ShardBalancer Balancer, IReadOnlyList<GroupSurvey> Shards, IReadOnlyList<PlacementSet> Sets);

/// <summary>Hands over, splits and merges the ranges of one keyspace. <see cref="ShardPlacer"/> moves its copies.</summary>
/// <remarks>It works on the node that leads the group with the maps. Two nodes at once do no harm.</remarks>
internal sealed class ShardBalancer
{
    private readonly KeyspaceSettings _settings;
    private readonly Keyspace _keyspace;
    private readonly Jobs _jobs;
    private readonly ILoggingAdapter _log;
    private readonly SilentNodes _silent;       // for each keyspace, because a node may answer for the others only
    private readonly RangeMover _mover;
    private readonly Action _reshape;
    private readonly Action _recover;
    private readonly Action _reconcile;
    private volatile bool _mayExtend;
    private volatile IReadOnlyList<GroupSurvey> _measured = [];
    private volatile IReadOnlyList<GroupId> _inDoubt = [];

    /// <param name="settings">The settings.</param>
    /// <param name="keyspace">The keyspace on this node.</param>
    /// <param name="replaceAfter">How long a node must be down before other nodes take its place.</param>
    /// <param name="jobs">Runs what takes longer than a round.</param>
    /// <param name="log">Gets a line for each step.</param>
    public ShardBalancer(KeyspaceSettings settings, Keyspace keyspace, TimeSpan replaceAfter, Jobs jobs, ILoggingAdapter log)
    {
        _settings = settings;
        _keyspace = keyspace;
        _jobs = jobs;
        _log = log;
        _silent = new SilentNodes(keyspace.Time, replaceAfter);
        _mover = new RangeMover(
            keyspace.Table!, keyspace.Group, keyspace.Time, line => log.Info("keyspace '{0}': {1}", settings.Name, line))
        {
            ChunkBytes = settings.Pace.ChunkBytes,
        };
        var reshaper = new ShardReshaper(() => Settings, keyspace, log);
        _reshape = jobs.OnDemand($"reshape {settings.Name}", stop => reshaper.ContinueAsync(_measured, stop));
        var regions = new RegionReconciler(() => Settings, keyspace, log);
        _reconcile = jobs.OnDemand($"reconcile the regions of {settings.Name}", stop => regions.ContinueAsync(_measured, _mayExtend, stop));
        _recover = jobs.OnDemand($"recover the ranges of {settings.Name}", async _ =>
        {
            await RecoverAsync().ConfigureAwait(false);
            await Task.WhenAll(_inDoubt.Select(ConfirmAsync)).ConfigureAwait(false);
        });
    }

    /// <summary>Null where the nodes are those of the settings.</summary>
    public IShardNodes? Cluster { get; init; }

    public KeyspaceSettings Settings => Cluster?.Present(_settings) ?? _settings;

    public Keyspace Keyspace => _keyspace;

    /// <summary>The nodes that may hold each shard.</summary>
    public IEnumerable<(GroupId Shard, IReadOnlyList<NodeId> Nodes)> NodesOfShards() =>
        Settings is var settings && _keyspace.Map is { } map ? map.Groups.Select(shard => (shard.Group, settings.NodesOf(shard.Home))) : [];

    /// <summary>Called while another node leads.</summary>
    public void Rest() => _silent.Reset();

    /// <summary>Continues the hand-overs that the map names. A new hand-over does not wait for the others.</summary>
    public void HandOver()
    {
        if (_keyspace.Map?.Moves.Any(move => move.IsUnderWay) is true)
            _jobs.Start($"hand over ranges of {Settings.Name}", _ => MoveAsync());
    }

    /// <summary>Begins to compare the map with the shards, after a loss or a restore. Other keyspaces do not wait for that.</summary>
    public void Recover(IReadOnlyList<GroupSurvey> shards)
    {
        _inDoubt = [.. shards.Where(shard => shard.Conditions.HasFlag(ReplicaCondition.RangeInDoubt)).Select(shard => shard.Group.Id)];
        _recover();
    }

    /// <summary>Begins the next split or merge, if one is due and no data is being copied.</summary>
    public void Reshape(IReadOnlyList<GroupSurvey> shards)
    {
        if (shards.Any(shard => shard.Group.IsChanging || shard.Conditions.HasFlag(ReplicaCondition.Restoring)))
            return;
        _measured = shards;
        _reshape();
    }

    /// <summary>Gives new regions their shards, and takes those of closed ones. A closing continues while balancing is off.</summary>
    public void ReconcileRegions(IReadOnlyList<GroupSurvey> shards, bool isBalancing)
    {
        if (!_settings.HasHomes || shards.Any(shard => shard.Conditions.HasFlag(ReplicaCondition.Restoring)))
            return;
        _measured = shards;
        _mayExtend = isBalancing;
        _reconcile();
    }

    /// <summary>See <see cref="Keyspace.WhyRegionWaits"/>.</summary>
    public string? WhyRegionWaits(string home) => PresentRegions()?.WhyWaits(home);

    /// <summary><see cref="WhyRegionWaits"/> for all homes.</summary>
    public IEnumerable<RegionWait> RegionWaits() =>
        (PresentRegions()?.Waits ?? []).Select(wait => new RegionWait(_settings.Name, wait.Home, wait.Line));

    /// <summary>Null when the keyspace promises nothing about regions.</summary>
    private KeyspaceRegions? PresentRegions()
    {
        if (!_settings.HasHomes && !_settings.SurvivesRegion && _settings.HomeRegion.Length == 0)
            return null;
        var copies = (Cluster?.Copies ?? []).ToLookup(copy => copy.Group, copy => copy.Node);
        return new KeyspaceRegions(Settings, _keyspace.Map, copies);
    }

    /// <summary>Asks the replicas of all groups in the map.</summary>
    /// <param name="drained">The nodes that should hold no copies.</param>
    public async Task<KeyspaceSurvey> SurveyAsync(Placer placer, IReadOnlyList<NodeId> drained)
    {
        var settings = Settings;
        var homeOf = _keyspace.Map?.Groups.ToDictionary(shard => shard.Group, shard => shard.Home) ?? [];
        var shards = await placer.SurveyAsync([.. homeOf.Keys]).ConfigureAwait(false);
        var up = shards.SelectMany(shard => shard.Answered).ToHashSet();
        var silent = _silent.After(settings.Nodes, up);
        return new KeyspaceSurvey(this, shards, [.. shards.Select(shard => shard.Group).GroupBy(shard => homeOf[shard.Id]).Select(SetOf)]);

        PlacementSet SetOf(IGrouping<string, PlacedGroup> home)
        {
            var allowed = settings.NodesOf(home.Key);
            HashSet<NodeId> gone = [.. silent, .. drained, .. home.SelectMany(shard => shard.Nodes).Except(allowed)];
            return new PlacementSet(settings.CopiesIn(home.Key), allowed.Where(up.Contains).ToHashSet(), gone, settings.ZoneOf, [.. home])
            {
                Breach = nodes => KeyspacePromise.Breach(settings, home.Key, nodes),
                Away = [.. allowed.Except(up).Except(gone)],
            };
        }
    }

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
}
