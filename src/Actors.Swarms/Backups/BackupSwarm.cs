using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Swarms;

/// <summary>
/// A cluster backs itself up by a schedule, while clients write <see cref="CauseChains"/> and shards split, merge and move.
/// <see cref="BackupRules"/> must hold. A part of one backup is then restored under another name.
/// The faults and the schedule last through both. Half of the runs have increments, with <see cref="IncrementUpsets"/>.
/// </summary>
internal sealed class BackupSwarm : WholeNodeSwarm
{
    private const string Orders = "orders";
    private const string Stock = "stock";
    private const string Again = "again";
    private const string HeldInMove = "a backup met a hand-over";
    private const string ClosedInMove = "a restore met a hand-over";
    private const string LateDeletion = "a deletion outlived its coordinator";
    private const string LateManifest = "a manifest outlived its coordinator";
    private const string Continued = "a restore was continued";
    private const string Abandoned = "a backup succeeded beside an unfinished copy";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);

    private readonly SimBucket _bucket;
    private readonly CauseChains _chains;
    private readonly BackupRules _rules;
    private readonly IncrementUpsets? _upsets;
    private readonly HashSet<UInt128> _cuts = [];

    private BackupSwarm(SimCluster cluster)
        : base(cluster)
    {
        var plan = new BackupPlan { Every = Seconds(2, 5), Keep = Seconds(1, _random.Chance(0.5) ? 4 : 20), HoldLimit = Seconds(0.2, 2) };
        var hasIncrements = IncrementRules.AreOn(_simulation);
        _bucket = new SimBucket { ChunkBytes = hasIncrements ? 1024 : 128 };
        var increments = new IncrementRules(cluster, _bucket);
        cluster.Settings = DrawSettings(hasIncrements ? increments.AddTo(plan with { Every = 3 * plan.Every }) : plan);
        _chains = new CauseChains(_simulation, [Orders, Orders, .. cluster.Settings.Groups.Select(group => group.Id.Value)]);
        _rules = new BackupRules(cluster, _bucket, _chains, plan.Keep.Value) { Increments = hasIncrements ? increments : null };
        _upsets = hasIncrements ? new IncrementUpsets(cluster, increments, Orders) : null;
        _bucket.Key = new byte[_random.Chance(0.2) ? BackupCipher.LeastKeyBytes : 0];
        _bucket.OnRequest = (verb, path) => OnRequest(verb, path, Orders);
        _simulation.Network.Arrived += (_, _, message) => OnMessage(message);
        SimDefinitions.AddTo(cluster);
        foreach (var name in (string[])[BackupRules.Checked, HeldInMove, ClosedInMove, LateDeletion, LateManifest, Continued, Abandoned])
            _simulation.Sometimes(name);
    }

    protected override int Answers => _chains.Answers;

    /// <summary>Runs one seed; see <see cref="Swarm.Run"/>.</summary>
    /// <exception cref="ArgumentException">The options have members, but a cluster has many groups.</exception>
    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation)
    {
        if (options.Nodes is not null || options.Down > 0)
            throw new ArgumentException("Nodes and Down are for groups; a backup has many of them");
        using var cluster = new SimCluster(seed, new SimSettings(), simulation);
        cluster.Simulation.World.FailsOnDivergence = true;
        var swarm = new BackupSwarm(cluster);
        var mix = new FaultMix { Nodes = cluster.Settings.InitialNodes, Duration = 1.5 * Duration, MaxDamaged = 0 };
        plan ??= options.Change(mix.Draw(cluster.Simulation.RandomFor("plan")));
        return swarm.Run(plan, () => swarm.Restore(swarm.BackUp(plan)));
    }

    private SimSettings DrawSettings(BackupPlan plan)
    {
        var commit = _random.Chance(0.5) ? CommitRule.All : CommitRule.Majority;
        var settings = SimSettings.Of(3 + _random.Next(2)).WithCopies(Stock, Change).WithKeyspace(Orders, 1 + _random.Next(2), Change) with
        {
            Parts = parts => SimSettings.WithPatientRoot(parts) with { Backups = plan with { To = _rules.TargetFor(parts.Time) } },
        };
        return _random.Chance(0.4) ? settings.WithCopies("chain", group => group with { Protocol = Protocol.Chain }) : settings;

        GroupSettings Change(GroupSettings group) => group with { Commit = commit, LogLimitBytes = 4_000 };
    }

    /// <summary>Returns a backup to restore.</summary>
    private Manifest BackUp(FaultPlan plan)
    {
        foreach (var name in _cluster.Settings.InitialNodes)
            _cluster.Add(name.Value);
        _cluster.Require("The Cluster Begins", () => _cluster.Running.All(each => MapOf(each.Node, Orders) is not null) ? null : "no map");
        var areClocksRight = !plan.Events.Any(each => each.Kind is FaultKind.ClockJump or FaultKind.ClockDrift);
        _rules.Ages = areClocksRight ? new BackupAges(_cluster, _bucket, _chains) : null;
        _simulation.Execute(plan);
        _accidents = _random.Chance(0.4) ? 0 : 0.4 * _random.NextDouble();
        for (var end = _simulation.Now + Duration; _simulation.Now < end; _rules.Check())
        {
            Start(node => _chains.WriteAsync(node, 2));
            if (_random.Chance(0.3))
                Start(ToggleAsync);
            if (_upsets is not null)
                Start(_upsets.ChangeAsync);
            _simulation.RunFor(Seconds(0, 2));
        }

        if (!_rules.Kept.Any())
            Heal();
        _cluster.Require("A Backup Succeeds", () =>
        {
            _rules.Check();
            return _rules.Kept.Any() ? null : $"{BackupRecord.In(_cluster.Root)}";
        });
        return Any([.. _rules.Kept, .. _rules.Increments?.Kept ?? []]);
    }

    // When the key is gone again, a backup needs a chunk that an earlier one had.
    private static async Task ToggleAsync(ClusterNode node)
    {
        var keys = CauseChains.KeysOf(node, Stock);
        if (await keys.TryDeleteAsync("a").ConfigureAwait(false) is { Changed: false })
            await keys.TryPutAsync("a", "").ConfigureAwait(false);
    }

    private void Restore(Manifest backup)
    {
        if (backup.Parts.Where(each => each.Name != Scribbles.Group).ToList() is not [_, ..] parts)
            return;     // it is from before the first group
        var part = _random.Chance(0.7) ? parts[^1] : Any(parts);
        var options = new RestoreOptions { Backup = backup.Id, Selection = BackupSelection.Of(part.Name, part.IsKeyspace), As = Again };
        var source = new SimBucket { Key = _bucket.Key, OnRequest = (verb, path) => OnRequest(verb, path, Again) };
        _bucket.Files.ToList().ForEach(file => source.Files.Add(file.Key, file.Value));
        var wanted = source.EntriesOf(backup.Id).Where(entry => entry.Part == part.Name).Select(entry => (entry.Key, entry.Revision));
        _rules.Copy = (Again, [.. wanted.Select(entry => entry.Key)]);
        if (part.IsKeyspace && _random.Chance(0.7))
        {
            _simulation.RunFor(Seconds(3, 4));
            Start(node => node.Catalog!.Creations.CreateAsync(Definition.Named(Again, isKeyspace: true)));
            _simulation.RunFor(Seconds(1, 3));
        }

        RunRestore(source, options, backup.Time);
        Heal();
        _cluster.Require("Hand-Overs End", () => IsMoving(Again) ? "a range of the restored keyspace still moves" : null);
        _cluster.Require("A Restored Group Serves", () => Compare([.. wanted], part.Revision));
        _cluster.Require("A Finished Copy Is Saved", () =>
        {
            _rules.Check();
            return _rules.HasSavedCopy ? null : $"{BackupRecord.In(_cluster.Root)}";
        });
        _upsets?.LoseWrites(_rules.Check);
        RequireNoThrow();
    }

    // The operator leaves an interrupted restore alone for a while.
    private void AwaitBackupBesideCopy()
    {
        Heal();
        var earlier = BackupRecord.In(_cluster.Root).LastGoodId;
        _cluster.Require("An Unfinished Copy Fails No Backup", () =>
        {
            _rules.Check();
            var record = BackupRecord.In(_cluster.Root);
            return record.LastGoodId != earlier ? null : $"{record}";
        });
        _simulation.Reached(Abandoned);
    }

    private void RunRestore(SimBucket source, RestoreOptions options, DateTimeOffset made)
    {
        var (key, calm) = ($"{RestoreRecord.Prefix}{options.Selection}/{Again}", _simulation.Now + Duration);
        var (running, why) = ((ClusterNode?)null, "it has not ended");
        _cluster.Require("A Restore Ends", () =>
        {
            if (RestoreRecord.In(_cluster.Root, key)?.Phase is RestorePhase.Done)
                return null;
            if (_simulation.Now > calm)
                Heal();
            _rules.Check();
            if (Awake.Exists(member => member.Node == running))
                return why;
            if (RestoreRecord.In(_cluster.Root, key) is not null && _random.Chance(0.2))
                AwaitBackupBesideCopy();
            else
                Start(TryAsync);
            return why;
        });

        async Task TryAsync(ClusterNode node)
        {
            // The backup may come from a clock that had jumped ahead.
            if (made - node.Time.GetUtcNow() is { Ticks: > 0 } ahead)
                _cluster[node.Id.Value].Machine.Clock.WallOffset += ahead + (10 * Duration);
            if (RestoreRecord.In(_cluster.Root, key) is not null)
                _simulation.Reached(Continued);
            try
            {
                await (running = node).Admin.RestoreAsync(source.From(_simulation, node.Time), options).ConfigureAwait(false);
            }
            catch (OperationFailedException e)
            {
                _simulation.Note(why = e.Message);
                running = running == node ? null : running;
            }
        }
    }

    /// <summary>Returns why the restored part does not answer, or null.</summary>
    private string? Compare(List<(string Key, long Revision)> wanted, long revision)
    {
        var (keys, found) = (CauseChains.KeysOf(_cluster.Running.First().Node, Again), new List<(string Key, long Revision)>());
        for (ScanPage? page = null; page?.More is not false;)
        {
            page = _cluster.Await(keys.TryScanAsync("", found.LastOrDefault().Key ?? ""));
            if (page.Outcome is not Outcome.Ok)
                return page.Error;
            found.AddRange(page.Entries.Select(entry => (entry.Key.ToText(), entry.Revision)));
        }

        found.RemoveAll(entry => entry.Key == BackupRules.LaterKey);
        if (!found.SequenceEqual(wanted))
            _simulation.Fail("A Restore Gives The Backup", $"{found.Count} of {wanted.Count}; lost: {string.Concat(wanted.Except(found))}");
        var written = _cluster.Await(keys.TryPutAsync(BackupRules.LaterKey, ""));
        if (written.Outcome is Outcome.Ok && written.Revision <= revision)
            _simulation.Fail("Revisions Are Not Used Again", $"{written.Revision} comes after {revision}");
        return written.Outcome is Outcome.Ok ? null : written.Error;
    }

    // Writes matter most around the holds, so most of them happen there.
    private void OnMessage(object message)
    {
        foreach (var request in (message as Requests)?.Items.Where(request => request.Kind is RequestKind.Operation) ?? [])
        {
            var operation = Operation.Decode(request.Payload);
            if (operation.Kind is OperationKind.Hold && _cuts.Add(operation.Backup))
                Start(node => Task.WhenAll(_chains.WriteAsync(node, 6), _upsets?.ChangeAsync(node) ?? Task.CompletedTask));
            var isHold = operation.Kind is OperationKind.Hold;
            if (operation.Kind is OperationKind.Hold or OperationKind.BeginRestore && IsMoving(isHold ? Orders : Again))
                _simulation.Reached(isHold ? HeldInMove : ClosedInMove);
            if (operation.Kind is OperationKind.Hold or OperationKind.BeginRestore or OperationKind.EndRestore)
                MayStrike(isHold ? 0.05 : 0.4);
        }
    }

    /// <param name="keyspace">The one that the backup or restore works on. It may split or merge now.</param>
    private TimeSpan OnRequest(string verb, string path, string keyspace)
    {
        if (BackupRules.ListsBackups(verb, path) && _random.Chance(keyspace is Again ? 0.8 : 0.2))
        {
            Start(node => ReshapeAsync(node, keyspace));
            return Seconds(0, _random.Chance(0.5) ? 0.2 : 1.5);
        }

        if (_random.Chance(_accidents / 20))
            throw new TransientTargetException("the target is busy");
        var isDeletion = verb is "delete" && path.Contains("/chunks/", StringComparison.Ordinal);
        var isManifest = verb is "write" && BackupRules.IsManifest(path);
        if (verb is "write" && IncrementRules.IsOfIncrement(path) && MayStrike(0.1, BackupRecord.IncrementsKey))
            return Seconds(1, 20);
        if (!MayStrike(isDeletion || isManifest ? 0.8 : 0.01))
            return _random.Chance(_accidents / 50) ? throw new IOException("the target is away") : Seconds(0, 0.01);
        if (isDeletion || isManifest)
            _simulation.Reached(isDeletion ? LateDeletion : LateManifest);
        return Seconds(1, 20);
    }

    /// <summary>Sometimes kills the coordinator, or pauses it until it has lost its lock.</summary>
    private bool MayStrike(double weight, string key = BackupRecord.Key)
    {
        if (!_random.Chance(weight * _accidents))
            return false;
        _simulation.After(Seconds(0, 0.01), () =>
        {
            var member = Awake.Find(each => each.Name == BackupRecord.In(_cluster.Root, key).Node);
            if (_random.Chance(0.85))
                member?.Start();
            else
                member?.Machine.Pause(BackupLock.Patience + Seconds(0, 8), clockStops: _random.Chance(0.5));
        });
        return true;
    }
}
