using Actors.Clustering;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Persistence;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Museum;

/// <summary>
/// Runs a projection into a state machine and one that handles events at least once, on three simulated nodes under faults. An operator
/// pauses, resumes and rebuilds them. The number of an event says whether it has the tag, and whether it fails.
/// The writers take snapshots and delete their events. In some runs these expire within moments, and a projection must say if it has
/// missed any. In half of the runs it stops at each gap until the operator accepts it.
/// In some runs an event fails only on one node, and its slice must try another one.
/// In a third of the runs the state machine runs once, with random results. In another third it switches to that.
/// In half of the runs the projections need order only within an id, so each rebuild begins with a scan.
/// </summary>
/// <remarks>It is not in the test kit, because that package does not depend on Akka.Persistence.</remarks>
internal sealed class ProjectionSwarm
{
    private const string Once = "Each Event Counts Once";
    private const string StaysDeleted = "A Deleted Event Reaches No New Reader";
    private const string NoFalseAlarm = "Only A Projection That Has Missed Events Says So";
    private const string NoSilentGap = "A Projection Passes No Gap That Nobody Has Accepted";
    private const string Accepted = "an operator has accepted a gap";
    private const string Kept = "a deleted event was handled";
    private const string Missed = "a projection has missed events";
    private const string Retried = "an event has failed on one node only";
    private const string Moved = "an event was handled on another node than the one before";
    private const string Repeated = "an event was handled again";
    private const string Rebuilt = "a projection was rebuilt";
    private const string Scanning = "a slice has the offset of a scan";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(25), Limit = TimeSpan.FromMinutes(2);
    private static readonly NodeId[] Nodes = [new("n1"), new("n2"), new("n3")];
    private static readonly string[] Names = ["model", "mails"];
    private static readonly GroupId Model = new(Names[0]);

    private readonly Simulation _simulation;
    private readonly GroupId[] _journal;
    private readonly ProjectionSettings _settings;
    private readonly Dictionary<string, (long Number, NodeId Node)> _handled = [];
    private readonly HashSet<(string Id, long Number)> _mailed = [];
    private readonly Dictionary<string, long> _deletedTo = [];      // as far as the writers know
    private readonly HashSet<string> _withAcceptedGap = [];
    private readonly DeletionHistory _deletions = new();
    private readonly Dictionary<NodeId, Func<Task>> _ends = [];
    private readonly Dictionary<NodeId, ClusterNode> _nodes = [];      // the latest run of each
    private readonly Dictionary<NodeId, ProjectionWorker[]> _workers = [];
    private readonly StateHistory _states;
    private readonly Rollout _rollout;
    private readonly bool _switches;
    private readonly bool _expires;
    private readonly TimeSpan _keepsFor;
    private bool _isCalm;
    private bool _hasLeaked;
    private bool _hasFalseAlarm;
    private bool _hasSilentGap;
    private bool _isMiscounted;
    private int _written;

    private ProjectionSwarm(Simulation simulation)
    {
        _simulation = simulation;
        var random = simulation.RandomFor("swarm");
        _journal = [.. Enumerable.Range(1, 1 + random.Next(2)).Select(number => new GroupId($"journal-{number}"))];
        _settings = new ProjectionSettings
        {
            Slices = 1 + random.Next(4),
            BatchSize = 1 << random.Next(8),
            Retries = random.Next(2),
            RetryAfter = TimeSpan.FromMilliseconds(50),
            OnFailure = random.Chance(1.0 / 3) ? OnFailure.Retry : OnFailure.Skip,
            AcceptGaps = simulation.RandomFor("gaps").Chance(0.5),
            Order = simulation.RandomFor("order").Chance(0.5) ? EventOrder.PerId : EventOrder.Commits,
        };
        _expires = random.Chance(1.0 / 3);
        _keepsFor = _expires ? TimeSpan.FromSeconds(random.Next(3)) : TimeSpan.FromHours(1);
        var releases = simulation.RandomFor("releases");
        var first = releases.Chance(1.0 / 3) ? AppRelease.Random : AppRelease.Everywhere;
        _switches = first is AppRelease.Everywhere && releases.Chance(0.5);
        _rollout = new Rollout(simulation, Nodes, first);
        _states = new StateHistory(simulation);
        simulation.Always(Once, () => !_isMiscounted);
        simulation.Always(StaysDeleted, () => !_hasLeaked);
        simulation.Always(NoFalseAlarm, () => !_hasFalseAlarm);
        simulation.Always(NoSilentGap, () => !_hasSilentGap);
        Array.ForEach([Moved, Repeated, Rebuilt, Kept, Missed, Retried, Accepted], simulation.Sometimes);
        simulation.Sometimes(Scanning, () => _settings.Order is EventOrder.PerId && _workers.Values.SelectMany(each => each).Any(Scans));
    }

    public static Swarm Swarm { get; } = new("projections", Run) { HasMembers = false };

    private static bool Scans(ProjectionWorker worker) => worker.Runs.Any(run => run.Report?.Offset.Contains('/') is true);

    private static bool HasTag(long number) => number % 5 != 0;

    private static bool IsOdd(long number) => number % 23 == 0;

    private static string[] IdsOf(NodeId node) => [$"{node} a", $"{node} b"];

    private static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        using var simulation = new Simulation(seed, new SimGroupOptions().Apply(trace));
        simulation.World.FailsOnDivergence = true;
        var swarm = new ProjectionSwarm(simulation);
        var kinds = Enum.GetValues<FaultKind>()
            .Where(kind => kind is < FaultKind.HandOver and not (FaultKind.Wipe or FaultKind.BitRot or FaultKind.DiskFull));
        plan ??= options.Change(new FaultMix { Nodes = Nodes, Duration = Duration, Kinds = [.. kinds] }.Draw(simulation.RandomFor("plan")));
        try
        {
            swarm.Run(plan);
            return SwarmRun.Of(simulation, swarm._written, null, plan);
        }
        catch (SimulationFailedException e)
        {
            return SwarmRun.Of(simulation, swarm._written, e, plan);
        }
    }

    private static async Task<ProjectionRecord?> RecordOfAsync(ProjectionParts projection) =>
        (await projection.AskAsync(new ControlRequest.Look(projection.Name)).ConfigureAwait(false)).Record;

    private static GroupSettings Group(GroupId id, Func<IStateMachine> machine) =>
        new GroupSettings { Id = id, InitialMembers = Nodes, StateMachine = machine, LogLimitBytes = 50_000 }.Validated();

    private bool Fails(long number) => IsOdd(number) && _settings.OnFailure is OnFailure.Skip;

    /// <summary>The events between two numbers that a projection gets, unless they are deleted.</summary>
    private IEnumerable<long> Between(long after, long before) => Enumerable.Range(1, (int)Math.Max(0, before - after - 1))
        .Select(step => after + step).Where(number => HasTag(number) && !Fails(number));

    private bool HasGap(string id, long last, long number) => Between(last, number).Any(lacking => !_deletions.MayBeDeleted(id, lacking));

    private void Run(FaultPlan plan)
    {
        _simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var node in Nodes)
            _simulation.AddNode(node.Value, Start).Clock.WallOffset = TimeSpan.FromMinutes(_simulation.RandomFor($"clock {node}").Next(60));
        _simulation.RunFor(TimeSpan.FromSeconds(2));
        _simulation.Execute(plan);
        if (_switches)
            _rollout.Switch(() => _simulation.RunFor(Duration / 10), AwaitSwitch);
        _simulation.RunFor(_switches ? Duration / 2 : Duration + TimeSpan.FromSeconds(5));
        _simulation.Heal();
        _isCalm = true;
        _simulation.RunFor(TimeSpan.FromSeconds(10));
        var end = _ends[Nodes[0]]();
        _simulation.RunUntil(() => end.IsCompleted, Limit);
        end.GetAwaiter().GetResult();
    }

    private void AwaitSwitch()
    {
        var (calm, end) = (_simulation.Now + Duration, _simulation.Now + Limit);
        while (WhyNotSwitched() is { } why)
        {
            if (_simulation.Now > end)
                _simulation.Fail("The Switch Ends", why);
            if (_simulation.Now > calm)
                _simulation.Heal();
        }
    }

    private string? WhyNotSwitched()
    {
        var statuses = _nodes[Nodes[0]].ClientOf(Model).StatusAsync(TimeSpan.FromMilliseconds(500));
        _simulation.RunFor(TimeSpan.FromSeconds(1));
        return Rollout.WhyNotSwitched(Model, statuses.IsCompleted ? statuses.Result : []);
    }

    private void Start(SimNodeContext context)
    {
        GroupSettings[] groups =
        [
            .. _journal.Select(id => Group(id, () => new JournalMachine())),
            Group(Model, NewModel), Group(ProjectionControl.Group, () => new ProjectionControl { Time = new SimTime(context) }),
        ];
        var parts = SimParts.Of(context, Nodes) with { Disk = SimParts.DiskOf(_simulation, context) };
        var (node, time) = (new DiskNode(_states.Watch(parts), groups), new SimTime(context));
        _nodes[context.Id] = node;
        SimParts.PassHints(context, node);
        var clients = Array.ConvertAll(_journal, id => new JournalClient(node.Connect(id), time, TimeSpan.FromSeconds(3)));
        var (journal, control) = (new JournalGroups(clients, "groups"), node.Connect(ProjectionControl.Group));
        var news = clients.ToDictionary(client => client.Group, client => new JournalNews(client, node.Jobs));
        ProjectionParts[] projections =
            [Project(Names[0], NewModel(), node.Connect(Model)), Project(Names[1], new Mails(this, context.Id, time), control)];
        _workers[context.Id] = Array.ConvertAll(projections, projection => new ProjectionWorker(projection, node.Jobs));
        foreach (var worker in _workers[context.Id])
            worker.Start();
        foreach (var client in clients)
            KeptEventExpiry.Start(client, _keepsFor, node.Jobs, time);

        var admin = new ProjectionAdmin(control, time);
        foreach (var id in IdsOf(context.Id))
            Repeat(800, () => WriteAsync(journal, id, context.Random, projections));
        Repeat(25_000, () => OperateAsync(admin, context.Random));
        if (!_settings.AcceptGaps)
            Repeat(6_000, () => AcceptGapsAsync(admin));
        _ends[context.Id] = () => EndAsync(admin, projections, new(node.Connect(Model)));

        // Few faults last long enough for a move. So a node also loses its slices while it still runs them.
        Repeat(10_000, () => new TypedGroup<ControlRequest, ControlReply>(control)
            .SubmitAsync(new ControlRequest.Leave(Names[context.Random.Next(Names.Length)], context.Id.Value)));

        LastNumbers NewModel()
        {
            var model = new LastNumbers(this, _rollout.CodeOn(context.Id));
            ((ITypedMachine)model).Call.Projection = Model.Value;
            return model;
        }

        void Repeat(int mostMs, Func<Task> work) => node.Jobs.Repeat("load", TimeSpan.FromMilliseconds(1), async _ =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(mostMs)), time, CancellationToken.None).ConfigureAwait(false);
            if (!_isCalm)
                await work().ConfigureAwait(false);
        });

        ProjectionParts Project(string name, IProjection projection, IReplicatedGroup group) => new()
        {
            Name = name,
            Node = context.Id.Value,
            Source = Source.Tag("tag"),
            Settings = _settings,
            Control = control,
            Target = projection.TargetIn(group),
            Journal = Task.FromResult(journal),
            FindJournal = () => new(journal),
            KeepsDeletedEventsFor = _keepsFor,
            NewsOf = of => news[of],
            Decode = (stored, _, offset) => Decode(context.Id, stored, offset),
            Time = time,
            Random = context.Random,
        };
    }

    private EventEnvelope[] Decode(NodeId node, StoredEvent stored, Offset offset)
    {
        if (_settings.OnFailure is OnFailure.Retry && IsOdd(stored.Number) && node == Nodes[0])
        {
            _simulation.Reached(Retried);
            throw new InvalidOperationException("this node does not know the type");
        }

        return [new EventEnvelope(offset, stored.Id, stored.Number, "", 0, [])];
    }

    private async Task WriteAsync(JournalGroups journal, string id, Random random, ProjectionParts[] projections)
    {
        var client = await journal.WriterAsync(id).ConfigureAwait(false);
        var first = 1 + await client.HighestAsync(id).ConfigureAwait(false);
        var events = Enumerable.Range(0, 1 + random.Next(3)).Select((ReadOnlyMemory<byte>, IReadOnlyList<string>) (step) =>
            (new byte[random.Next(100) == 0 ? Content.MaxInline + 1 : sizeof(long)], HasTag(first + step) ? ["tag"] : []));
        await client.WriteAsync(id, first, [.. events]).ConfigureAwait(false);
        _written++;
        if (random.Next(4) == 0)
            await TrimAsync(client, id, first, projections).ConfigureAwait(false);
    }

    /// <summary>Takes a snapshot, deletes the events up to it, and recovers.</summary>
    private async Task TrimAsync(JournalClient client, string id, long to, ProjectionParts[] projections)
    {
        foreach (var projection in projections)
        {
            if (await RecordOfAsync(projection).ConfigureAwait(false) is { } record && record.Slices.All(slice => slice.IsOpen))
                _deletions.OnSubscribed(projection.Name, record.IsClearing ? 0 : record.Generation);
        }

        await client.SaveSnapshotAsync(id, to, DateTime.UnixEpoch, new byte[sizeof(long)]).ConfigureAwait(false);
        var deletion = _deletions.Begin(id, to);
        await client.DeleteAsync(id, to).ConfigureAwait(false);
        _deletedTo[id] = to;
        var recovered = (await client.ReadAsync(id, 1, to).ConfigureAwait(false)).Events;
        var queried = (await client.ReadAllAsync("tag", 0, long.MaxValue).ConfigureAwait(false)).Events;
        _hasLeaked |= recovered.Concat(queried).Any(stored => stored.Id == id && stored.Number <= to);
        if (await RecordOfAsync(projections[0]).ConfigureAwait(false) is { Generation: > 0 } model)
            deletion.GenerationAfter = model.Generation;
    }

    private async Task OperateAsync(ProjectionAdmin admin, Random random)
    {
        if (await admin.ListAsync().ConfigureAwait(false) is not [_, ..] known)
            return;
        var (name, order) = (known[random.Next(known.Count)].Name, (ProjectionOrder)random.Next(3));
        var isWithoutMessages = order is ProjectionOrder.Rebuild && name == Model.Value && random.Next(2) == 0;
        await (isWithoutMessages ? admin.RebuildWithoutMessagesAsync(name) : admin.OrderAsync(name, order)).ConfigureAwait(false);
        if (order is ProjectionOrder.Rebuild)
            _simulation.Reached(Rebuilt);
    }

    private async Task AcceptGapsAsync(ProjectionAdmin admin)
    {
        foreach (var status in await admin.ListAsync().ConfigureAwait(false))
        {
            if (status.Slices.All(slice => GapStop.AcceptanceOf(slice.Error) is null))
                continue;
            _withAcceptedGap.Add(status.Name);
            await admin.AcceptGapAsync(status.Name).ConfigureAwait(false);
            _simulation.Reached(Accepted);
        }
    }

    /// <summary>Ends when both projections have all events. Only a pause or a gap gets help. More would hide a lost wake-up.</summary>
    private async Task EndAsync(ProjectionAdmin admin, ProjectionParts[] projections, TypedGroup<Seen, long> model)
    {
        var left = projections.SelectMany(projection => Nodes.SelectMany(IdsOf).Select(id => (Projection: projection, Id: id))).ToList();
        while (left.Count > 0)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), projections[0].Time).ConfigureAwait(false);
            try
            {
                var all = await admin.ListAsync().ConfigureAwait(false);
                foreach (var name in all.Select(status => status.Name))
                {
                    if (await RecordOfAsync(projections.First(each => each.Name == name)).ConfigureAwait(false) is { IsPaused: true })
                        await admin.ResumeAsync(name).ConfigureAwait(false);
                }

                await AcceptGapsAsync(admin).ConfigureAwait(false);
                if (await IsCompleteAsync(left[0].Projection, left[0].Id, model).ConfigureAwait(false))
                    left.RemoveAt(0);
            }
            catch (OperationFailedException)
            {
                // A group is still away, or the projection is behind.
            }
        }
    }

    /// <summary>After a wait for its events, a projection must have all that it is owed, or say that it has missed some.</summary>
    private async Task<bool> IsCompleteAsync(ProjectionParts projection, string id, TypedGroup<Seen, long> model)
    {
        var journal = await (await projection.Journal.ConfigureAwait(false)).ReaderAsync(id).ConfigureAwait(false);
        var highest = await journal.HighestAsync(id).ConfigureAwait(false);
        await ProjectionWait.RunAsync(projection, id, TimeSpan.FromSeconds(5), CancellationToken.None).ConfigureAwait(false);
        var isModel = projection.Name == Model.Value;
        var got = isModel
            ? await model.QueryAsync(new NumbersOf(id)).ConfigureAwait(false)
            : [.. _mailed.Where(mail => mail.Id == id).Select(mail => mail.Number)];
        var record = (await RecordOfAsync(projection).ConfigureAwait(false))!;
        var slice = IdSlice.Of(id, _settings.Slices);
        var hasMissed = record.Slices[slice.Index].HasMissedEvents;
        var beganAfterDeletion = Nodes.SelectMany(IdsOf).Where(slice.Contains)
            .Any(each => !_deletions.IsOwed(projection.Name, record.Generation, each, number: 1));
        var mayHaveGaps = _settings.AcceptGaps || _withAcceptedGap.Contains(projection.Name);
        _hasSilentGap |= !mayHaveGaps && Between(0, highest + 1).Except(got).Any();
        var lacking = Between(0, highest + 1).Except(got)
            .Where(number => _deletions.IsOwed(projection.Name, record.Generation, id, number));
        _hasLeaked |= isModel && got.Any(number => _deletions.IsForbidden(record.Generation, id, number));
        _hasFalseAlarm |= hasMissed && !_expires && (_settings.AcceptGaps || !beganAfterDeletion);
        _isMiscounted |= lacking.Any(number => !_expires || !_deletions.MayBeDeleted(id, number));
        if (hasMissed)
            _simulation.Reached(Missed);
        return hasMissed || !lacking.Any();
    }

    private sealed record Seen(string Id, long Number);

    private sealed record NumbersOf(string Id) : IQuery<long[]>;

    private sealed class LastNumbers(ProjectionSwarm swarm, MachineCode code)
        : StateMachine<Seen, long>, IProjection<Seen>, IAnswers<NumbersOf, long[]>
    {
        protected override bool RunsOnce => code.RunsOnce;

        public Seen CommandOf(EventEnvelope envelope) => new(envelope.PersistenceId, envelope.SequenceNr);

        public long[] Answer(NumbersOf query) => [.. Set<long>(query.Id)];

        [TrustedCode]       // only a variant that runs once draws numbers
        protected override long Apply(Seen command)
        {
            var numbers = Dictionary<string, long>("last");
            var last = numbers.GetValueOrDefault(command.Id);
            if (swarm.Fails(command.Number))
                throw new CommandRejectedException("this event fails");
            swarm._isMiscounted |= command.Number <= last || !HasTag(command.Number) || swarm.HasGap(command.Id, last, command.Number);
            if (code.Variant > 0)
                Counter($"luck {code.Variant}").Add(code.Draw());
            Set<long>(command.Id).Add(command.Number);
            return numbers[command.Id] = command.Number;
        }
    }

    private sealed class Mails(ProjectionSwarm swarm, NodeId node, TimeProvider time) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            var (id, number) = (envelope.PersistenceId, envelope.SequenceNr);
            var last = swarm._handled.GetValueOrDefault(id, (Number: 0, Node: node));
            if (swarm.Fails(number))
                throw new InvalidOperationException("this event fails");
            swarm._isMiscounted |= swarm.HasGap(id, last.Number, number);
            if (number <= last.Number || node != last.Node)
                swarm._simulation.Reached(number <= last.Number ? Repeated : Moved);
            if (number <= swarm._deletedTo.GetValueOrDefault(id))
                swarm._simulation.Reached(Kept);
            swarm._handled[id] = (Math.Max(number, last.Number), node);
            swarm._mailed.Add((id, number));
            return Task.Delay(TimeSpan.FromMilliseconds(40), time, CancellationToken.None);      // so that faults hit a batch
        }
    }
}
