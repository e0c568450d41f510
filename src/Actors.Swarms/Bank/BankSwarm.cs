using Actors.Backups;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Swarms;

/// <summary>
/// <see cref="BankClients"/> move money and pay orders while shards split, merge and move. Each backup gets a <see cref="BankAudit"/>.
/// Some runs then go back to a backup, in one of the ways of <see cref="Recovery"/>, and continue under the same faults.
/// In half of the runs the accounts run once, with random results. In a quarter they switch to that.
/// Half of the runs have increments. They must keep the <see cref="IncrementRules"/>, and get audits and restores like backups.
/// </summary>
internal sealed class BankSwarm : WholeNodeSwarm
{
    private const string Returned = "a message came back";
    private const string Expired = "a hold expired";
    private const string Released = "a hold was released";
    private const string StepInMove = "a message or timer met a hand-over";
    private const string RestoredMessage = "a message under way was restored";
    private const string RestoredAlone = "a part was restored alone with a message that had arrived";
    private const string Replaced = "a backup replaced the keyspace";
    private const string RestoredRandom = "random results were restored";
    private const string RestoredPayment = "an order that waited for its charge was restored";
    private const string RestoredIncrement = "an increment was restored";
    private const string Vault = "vault";

    private static readonly BackupSelection Accounts = new(BackupScope.Keyspace, BankAccount.Keyspace);

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(8);

    /// <summary>A leader measures the age of the clocks' reports with its own clock, which may drift by a percent.</summary>
    private static readonly TimeSpan Drift = TimeSpan.FromMilliseconds(60);

    private readonly SimBucket _bucket = new() { ChunkBytes = 16 << 10 };
    private readonly List<BankAudit> _audits = [];
    private readonly BacklogAges _ages;
    private readonly BankClients _clients;
    private readonly IncrementRules? _increments;
    private readonly LoneMember _loneMember;
    private readonly SimPayments _payments;
    private readonly NodeId _wrongClock;
    private readonly Recovery _recovery;
    private readonly Rollout _rollout;
    private readonly bool _switches;
    private readonly int _outboxLimit;
    private ClusterNode? _coordinator;      // of the backup or restore that runs
    private string _trouble = "it has not ended";
    private (GroupId Group, Epoch Epoch, TimeSpan Until) _muted;
    private TimeSpan _closesAt;

    private BankSwarm(SimCluster cluster)
        : base(cluster)
    {
        var commit = Any([CommitRule.All, CommitRule.Majority, CommitRule.Majority]);
        _outboxLimit = Any([1, 4, 10_000, 10_000]);
        var increments = new IncrementRules(cluster, _bucket);
        _increments = IncrementRules.AreOn(_simulation) ? increments : null;
        _ages = new BacklogAges(_simulation);
        _loneMember = new LoneMember(cluster, new GroupId(Vault));
        cluster.Settings = DrawSettings(commit);
        var releases = _simulation.RandomFor("releases");
        var first = releases.Chance(0.5) ? AppRelease.Random : AppRelease.Everywhere;
        _switches = first is AppRelease.Everywhere && releases.Chance(0.5);
        _rollout = new Rollout(_simulation, cluster.Settings.InitialNodes, first);
        _recovery = (Recovery)Math.Min(_simulation.RandomFor("recovery").Next(4), (int)Recovery.WholeCluster);
        _clients = new BankClients(_simulation, Any([3, 8, 8, 1_000]), cluster.Settings.Groups)
        {
            KeepsPartsApart = _recovery is not Recovery.WholeCluster,
        };
        _payments = new SimPayments(_simulation);
        cluster.Started += (member, _) => Array.ForEach([BankAccount.Keyspace, Vault], name => _payments.AddTo(member.Node, name));
        _wrongClock = Any(cluster.Settings.InitialNodes);
        _simulation.Network.Arrived += OnMessage;
        _simulation.Network.Drops = (_, message) =>
        {
            if (message is StatusReply reply)
                _ages.Check(reply.Status);
            return message is Append append && IsMuted(append);
        };
        string[] cases =
        [
            Returned, Expired, Released, StepInMove, RestoredMessage, RestoredAlone, RestoredRandom, RestoredPayment, Replaced,
            RestoredIncrement, BankClients.FullOutbox,
        ];
        foreach (var name in cases)
            _simulation.Sometimes(name);
    }

    private enum Recovery
    {
        /// <summary>The backup replaces the keyspace of the running cluster, while clients trade.</summary>
        InPlace,

        /// <summary>All disks are lost. The keyspace and the group each get a restore of their own.</summary>
        EachPart,

        /// <summary>All disks are lost, and one restore brings everything back.</summary>
        WholeCluster,
    }

    protected override int Answers => _clients.Answers;

    /// <inheritdoc cref="BackupSwarm.Run"/>
    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation)
    {
        if (options.Nodes is not null || options.Down > 0)
            throw new ArgumentException("Nodes and Down are for groups; a bank has many of them");
        using var cluster = new SimCluster(seed, new SimSettings(), simulation);
        cluster.Simulation.World.FailsOnDivergence = true;
        var swarm = new BankSwarm(cluster);
        plan ??= options.Change(swarm.DrawPlan(cluster.Simulation.RandomFor("plan")));
        return swarm.Run(plan, () => swarm.Tell(plan));
    }

    private SimSettings DrawSettings(CommitRule commit)
    {
        var isChain = _random.Chance(0.25);
        var settings = SimSettings.Of(Any([3, 3, 4])).WithKeyspace(BankAccount.Keyspace, 1 + _random.Next(2), Change).WithCopies(
            Vault, group => isChain ? group with { Protocol = Protocol.Chain } : Change(group));
        if (isChain)
            _simulation.SparesDisk = _loneMember.HasOnlyCopy;
        var accounts = settings.Keyspaces[0];
        if (accounts.Shards == 1 && _simulation.RandomFor("order").Chance(0.5))
            accounts = accounts with { IsSorted = true };
        var states = new StateHistory(_simulation);
        var schedule = _increments?.AddTo(new BackupPlan { Every = 2 * Duration });
        return settings with
        {
            Keyspaces = [accounts],
            Parts = parts => _loneMember.Watch(_ages.Watch(states.Watch(SimSettings.WithPatientRoot(Scheduled(parts))))),
        };

        NodeParts Scheduled(NodeParts parts) =>
            schedule is null ? parts : parts with { Backups = schedule with { To = _bucket.From(_simulation, parts.Time) } };

        GroupSettings Change(GroupSettings group) => group with { Commit = commit, LogLimitBytes = 8_000 };
    }

    private FaultPlan DrawPlan(SeededRandom random)
    {
        var mix = new FaultMix { Nodes = _cluster.Settings.InitialNodes, Duration = Duration, MaxEvents = 6 };
        var plan = mix.Draw(random);
        var jumps = (mix with { Kinds = [FaultKind.ClockJump], MinEvents = 0, MaxEvents = 2, LongestFault = 3 * Duration }).Draw(random);
        var events = plan.Events.Concat(jumps.Events)
            .Select(each => each.Kind is FaultKind.ClockJump or FaultKind.ClockDrift ? each with { Targets = [_wrongClock] } : each);
        return plan with { Events = [.. events.OrderBy(each => each.At)] };
    }

    private void Tell(FaultPlan plan)
    {
        var wasClockAhead = plan.Events.Any(each => each is { Kind: FaultKind.ClockJump, Amount: > 0 });
        _ages.IsOn = !wasClockAhead;
        foreach (var name in _cluster.Settings.InitialNodes)
            _cluster.Add(name.Value, _cluster.Settings.WithMachine(() => new BankAccount(_outboxLimit, _rollout.CodeOn(name), OnApplied)));
        Begin(plan);
        if (_switches)
            _rollout.Switch(() => Trade(Seconds(0.5, 2)), AwaitSwitch);
        Trade(_switches ? Duration / 2 : Duration);
        var saved = _audits.MaxBy(audit => (audit.Unconfirmed > 0, audit.Messages));
        if (saved is not null && _random.Chance(saved.Messages > 0 ? 0.9 : 0.3))
        {
            Restore(saved, plan);
            Trade(Duration / 2);
        }

        Heal();
        Drain(wasClockAhead);
        RequireNoThrow();
    }

    private void Begin(FaultPlan plan)
    {
        _cluster.Require(
            "The Cluster Begins", () => _cluster.Running.All(each => MapOf(each.Node, BankAccount.Keyspace) is not null) ? null : "no map");
        _simulation.Execute(plan);
        _accidents = Any([0, 0.01, 0.04]);
    }

    private void AwaitSwitch()
    {
        var calm = _simulation.Now + Duration;
        RequireWithRepair("The Switch Ends", () =>
        {
            if (_simulation.Now > calm)
                Heal();
            else
                Trade(Seconds(0, 2));
            return Rollout.WhyNotSwitched(_cluster);
        });
    }

    private void Trade(TimeSpan duration)
    {
        for (_closesAt = _simulation.Now + duration; _simulation.Now < _closesAt; _simulation.RunFor(Seconds(0, 0.5)))
        {
            _increments?.Check();
            if (_random.Chance(0.08))
                Start(node => ReshapeAsync(node, BankAccount.Keyspace));
            if (_random.Chance(0.1))
                Coordinate(AuditAsync);
            _simulation.After(Seconds(0, 0.05), () => Start(_random.Chance(0.6) ? _clients.TransferAsync : _clients.HoldAsync));
            if (_random.Chance(0.4))
                Start(_clients.OrderAsync);
        }
    }

    private async Task AuditAsync(ClusterNode node)
    {
        var known = _clients.Applied.ToList();
        var point = _increments is not null && _random.Chance(0.7)
            ? await NextIncrementAsync(node).ConfigureAwait(false)
            : (await node.Admin.BackupAsync(_bucket.From(_simulation, node.Time), new BackupOptions()).ConfigureAwait(false)).Id;

        // A node's job would catch the failure of a check.
        _simulation.After(TimeSpan.Zero, () =>
        {
            _increments?.Check();
            _audits.Add(new BankAudit(_simulation, _bucket, point));
            _audits[^1].Check(known, _clients.Refused, _payments);
            _clients.Applied.UnionWith(_audits[^1].Books);
        });
    }

    /// <summary>The id of an increment that has begun after the call. The one before it may have begun earlier.</summary>
    private static async Task<string> NextIncrementAsync(ClusterNode node)
    {
        var ids = new List<string>();
        for (var start = node.Time.GetTimestamp(); node.Time.GetElapsedTime(start) < Duration;)
        {
            var id = BackupRecord.In(await node.Root!.Table.ReadAsync().ConfigureAwait(false), BackupRecord.IncrementsKey).LastGoodId;
            if (!ids.Contains(id))
                ids.Add(id);
            if (ids is [_, _, var later])
                return later;
            await Task.Delay(TimeSpan.FromMilliseconds(250), node.Time).ConfigureAwait(false);
        }

        throw new OperationFailedException(Outcome.Unavailable, "no increment was made");
    }

    private void Restore(BankAudit saved, FaultPlan plan)
    {
        var options = new RestoreOptions { Backup = saved.Backup };
        switch (_recovery)
        {
            case Recovery.InPlace:
                _closesAt = _simulation.Now + Duration;
                Restore(options with { Selection = Accounts, Replace = true });
                _simulation.Reached(Replaced);
                break;
            case Recovery.EachPart:
                LoseAllDisks(plan);
                foreach (var part in _bucket.ChainOf(saved.Backup).Point.Summary.Parts)
                    Restore(options with { Selection = part });
                break;
            default:
                LoseAllDisks(plan);
                Restore(options);
                break;
        }

        _clients.GoBackTo(saved);
        if (BackupSerial.IsOfIncrement(saved.Backup))
            _simulation.Reached(RestoredIncrement);
        if (saved.Messages > 0)
            _simulation.Reached(RestoredMessage);
        if (saved.Effects.Count > 0)
            _simulation.Reached(RestoredPayment);
        if (saved.Books.Exists(line => line.Receipt > 0))
            _simulation.Reached(RestoredRandom);
        if (_recovery is Recovery.WholeCluster)
            return;
        Repeat("Paused Items Run", RunPausedAsync);
        if (saved.Unconfirmed > 0)
            _simulation.Reached(RestoredAlone);
    }

    private void LoseAllDisks(FaultPlan plan)
    {
        Heal();
        _cluster.Members.ToList().ForEach(member => member.Stop());
        _simulation.RunFor(Seconds(4, 5));      // until the network is empty
        _cluster.Members.ToList().ForEach(member => member.StartEmpty());
        Begin(plan);
    }

    private void Restore(RestoreOptions options) => Repeat("A Restore Ends", async node =>
    {
        var root = await node.Root!.Table.ReadAsync().ConfigureAwait(false);
        if (RestoreRecord.In(root, $"{RestoreRecord.Prefix}{options.Selection}/")?.Phase is not RestorePhase.Done)
            await node.Admin.RestoreAsync(_bucket.From(_simulation, node.Time), options).ConfigureAwait(false);
        return true;
    });

    // The command may miss the items of a range that moves, so a backup shows whether any are left.
    private async Task<bool> RunPausedAsync(ClusterNode node)
    {
        foreach (var name in (string[])[BankAccount.Keyspace, Vault])
            await node.Admin.RunBacklogAsync(name, BacklogList.Paused).ConfigureAwait(false);
        var backup = await node.Admin.BackupAsync(_bucket.From(_simulation, node.Time), new BackupOptions()).ConfigureAwait(false);
        var audit = new BankAudit(_simulation, _bucket, backup.Id);
        var lists = audit.Waiting.Select(each => each.Row.List).Concat(audit.Effects.Select(mark => mark.List));
        return !lists.Contains(BacklogList.Paused);
    }

    /// <summary>Repeats an operator's work until it returns true. The faults end if that takes long.</summary>
    private void Repeat(string property, Func<ClusterNode, Task<bool>> work)
    {
        var calm = _simulation.Now + Duration;
        var isDone = false;
        RequireWithRepair(property, () =>
        {
            if (isDone)
                return null;
            if (_simulation.Now > calm)
                Heal();
            Coordinate(async node => isDone = await work(node).ConfigureAwait(false));
            return _trouble;
        });
    }

    // Of two clocks, the later one sets a timer. So a clock that was days ahead may leave timers for that day.
    private void Drain(bool wasClockAhead)
    {
        var far = wasClockAhead ? SimClock.Start.AddDays(1).ToUnixTimeMilliseconds() : long.MaxValue;
        _simulation.RunFor(Seconds(3, 4));
        _audits.Clear();
        RequireWithRepair("The Backlog Drains", () =>
        {
            var flaw = _audits is [.., var last] ? Left(last) : _trouble;
            if (flaw is not null)
                Coordinate(AuditAsync);
            return flaw;
        });

        string? Left(BankAudit audit)
        {
            if (audit.Waiting.Find(each => each.Row.List is BacklogList.Messages || each.Row.Time < far).Command is { } command)
                return $"{command} waits";
            if (audit.Effects.Exists(mark => mark.List is BacklogList.Effects || mark.Time < far))
                return "an effect waits";
            if (audit.Channels.Exists(channel => channel.ClosesAt < far))
                return "an idle channel is open";
            var shown = Statuses().Sum(status => status.Backlog?.Messages + status.Backlog?.Timers);
            return shown == audit.Waiting.Count ? null : $"the status shows {shown} messages and timers, not {audit.Waiting.Count}";
        }
    }

    /// <summary>A view of two with a damaged log waits for an operator. After a minute, the operator replaces that disk.</summary>
    /// <remarks>The operator also helps a chain that has lost the disk of its <see cref="LoneMember"/>.</remarks>
    private void RequireWithRepair(string property, Func<string?> flaw)
    {
        TimeSpan? repairAt = _simulation.Now + TimeSpan.FromMinutes(1);
        _cluster.Require(property, () =>
        {
            if (_simulation.Now > repairAt)
            {
                repairAt = null;
                var statuses = Statuses();
                _loneMember.AcceptLossIfWiped(Awake[0].Admin, statuses);
                foreach (var damaged in statuses.Where(status => status.Role is ReplicaRole.OutOfService).Take(1))
                    _cluster[damaged.Node.Value].StartEmpty();
            }

            return flaw();
        });
    }

    private IReadOnlyList<ReplicaStatus> Statuses() => _cluster.Await(Awake[0].Admin.StatusAsync());

    /// <summary>Starts a backup or restore, unless one runs. A restore needs right clocks for both.</summary>
    private void Coordinate(Func<ClusterNode, Task> work)
    {
        var fit = Awake.FindAll(member => member.Name != _wrongClock);
        if (fit.Count == 0 || _cluster.Running.Any(member => member.Node == _coordinator))
            return;
        var node = _coordinator = Any(fit).Node;
        node.Jobs.Start("back up or restore", async _ =>
        {
            try
            {
                await work(node).ConfigureAwait(false);
            }
            catch (OperationFailedException e)
            {
                _simulation.Note(_trouble = e.Message);
            }

            _coordinator = null;
        });
    }

    private void OnApplied(Booking booking)
    {
        if (booking.Kind is BookingKind.Return or BookingKind.Expire or BookingKind.Release)
            _simulation.Reached(booking.Kind switch { BookingKind.Return => Returned, BookingKind.Expire => Expired, _ => Released });
        if (booking.Kind is BookingKind.Expire && _simulation.Now is var now && now < booking.NotBefore - Drift)
            _simulation.After(TimeSpan.Zero, () => _simulation.Fail("No Timer Fires Early", $"at {now}: {booking}"));
    }

    // Transfers matter most in a backup or hand-over, and faults between a step and its confirmation.
    private void OnMessage(Life from, Life to, object message)
    {
        if (message is not Requests { Items: [var request, ..] } m)
            return;
        OperationKind? kind = request.Kind is RequestKind.Operation ? Operation.Decode(request.Payload).Kind : null;
        var movesRange = request is { Kind: RequestKind.Command, Payload.Span: [not Sharding.ShardRequest.InSpace, ..] }
            && m.Group.Value.StartsWith(BankAccount.Keyspace, StringComparison.Ordinal);
        if ((movesRange || kind is OperationKind.Describe) && _simulation.Now < _closesAt)
            Start(_clients.TransferAsync);
        if (kind is not OperationKind.BacklogSteps)
            return;
        if (IsMoving(BankAccount.Keyspace))
            _simulation.Reached(StepInMove);
        if (_random.Chance(_accidents / 2))
            _simulation.After(Seconds(0, 0.005), () => Strike(Any([from, to]).Node.Id));
    }

    /// <summary>Sometimes a leader cannot commit an entry, while it still reaches the other groups. Shards change meanwhile.</summary>
    private bool IsMuted(Append m)
    {
        if (_simulation.Now >= _muted.Until && m.Entries is [.., { WallTime: > 0 }] && _random.Chance(_accidents))
        {
            _muted = (m.Group, m.Epoch, _simulation.Now + Seconds(2, 3));
            Start(node => ReshapeAsync(node, BankAccount.Keyspace));
        }

        return _simulation.Now < _muted.Until && (m.Group, m.Epoch) == (_muted.Group, _muted.Epoch);
    }

    private void Strike(NodeId node)
    {
        if (_random.Chance(0.5))
            Awake.Find(member => member.Name == node)?.Start();
        else
            _simulation.After(Seconds(1, 3), _simulation.Network.Isolate(node).End);
    }
}
