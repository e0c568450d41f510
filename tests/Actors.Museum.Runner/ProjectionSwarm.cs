using Actors.Clustering;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Persistence;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.TestKit;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Museum;

/// <summary>
/// Runs a projection into a state machine and one that handles events at least once, on three simulated nodes under faults. An operator
/// pauses, resumes and rebuilds them. The number of an event says whether it has the tag, and whether it fails.
/// In a third of the runs the state machine runs once, with random results. In another third it switches to that.
/// </summary>
/// <remarks>It is not in the test kit, because that package does not depend on Akka.Persistence.</remarks>
internal sealed class ProjectionSwarm
{
    private const string Once = "Each Event Counts Once";
    private const string Moved = "an event was handled on another node than the one before";
    private const string Repeated = "an event was handled again";
    private const string Rebuilt = "a projection was rebuilt";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(25), Limit = TimeSpan.FromMinutes(2);
    private static readonly NodeId[] Nodes = [new("n1"), new("n2"), new("n3")];
    private static readonly string[] Names = ["model", "mails"];
    private static readonly GroupId Model = new(Names[0]);

    private readonly Simulation _simulation;
    private readonly GroupId[] _journal;
    private readonly ProjectionSettings _settings;
    private readonly Dictionary<string, (long Number, NodeId Node)> _handled = [];
    private readonly Dictionary<NodeId, Func<Task>> _ends = [];
    private readonly Dictionary<NodeId, ClusterNode> _nodes = [];      // the latest run of each
    private readonly StateHistory _states;
    private readonly Rollout _rollout;
    private readonly bool _switches;
    private bool _isCalm;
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
            OnFailure = OnFailure.Skip,
        };
        var releases = simulation.RandomFor("releases");
        var first = releases.Chance(1.0 / 3) ? AppRelease.Random : AppRelease.Everywhere;
        _switches = first is AppRelease.Everywhere && releases.Chance(0.5);
        _rollout = new Rollout(simulation, Nodes, first);
        _states = new StateHistory(simulation);
        simulation.Always(Once, () => !_isMiscounted);
        Array.ForEach([Moved, Repeated, Rebuilt], simulation.Sometimes);
    }

    public static Swarm Swarm { get; } = new("projections", Run) { HasMembers = false };

    private static bool HasTag(long number) => number % 5 != 0;

    private static bool Fails(long number) => number % 23 == 0;

    /// <summary>The next event that a projection must get.</summary>
    private static long After(long number) => HasTag(++number) && !Fails(number) ? number : After(number);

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

    private static GroupSettings Group(GroupId id, Func<IStateMachine> machine) =>
        new GroupSettings { Id = id, InitialMembers = Nodes, StateMachine = machine, LogLimitBytes = 50_000 }.Validated();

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
            Group(Model, NewModel), Group(ProjectionControl.Group, () => new ProjectionControl()),
        ];
        var parts = SimParts.Of(context, Nodes) with { Disk = SimParts.DiskOf(_simulation, context) };
        var (node, time) = (new ClusterNode(_states.Watch(parts), groups), new SimTime(context));
        _nodes[context.Id] = node;
        SimParts.PassHints(context, node);
        var clients = Array.ConvertAll(_journal, id => new JournalClient(node.Connect(id), time, TimeSpan.FromSeconds(3)));
        var (journal, control) = (new JournalGroups(clients, "groups"), node.Connect(ProjectionControl.Group));
        var news = clients.ToDictionary(client => client.Group, client => new JournalNews(client, node.Jobs));
        Project(Names[0], NewModel(), node.Connect(Model));
        Project(Names[1], new Mails(this, context.Id, time), control);

        var admin = new ProjectionAdmin(control, time);
        foreach (var id in IdsOf(context.Id))
            Repeat(800, () => WriteAsync(journal, id, context.Random));
        Repeat(25_000, () => OperateAsync(admin, context.Random));
        _ends[context.Id] = () => EndAsync(admin, journal, new(node.Connect(Model)), time);

        // Few faults last long enough for a move. So a node also loses its slices while it still runs them.
        Repeat(10_000, () => new TypedGroup<ControlRequest, ControlReply>(control)
            .SubmitAsync(new ControlRequest.Leave(Names[context.Random.Next(Names.Length)], context.Id.Value)));

        LastNumbers NewModel() => new(this, _rollout.CodeOn(context.Id));

        void Repeat(int mostMs, Func<Task> work) => node.Jobs.Repeat("load", TimeSpan.FromMilliseconds(1), async _ =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(mostMs)), time, CancellationToken.None).ConfigureAwait(false);
            if (!_isCalm)
                await work().ConfigureAwait(false);
        });

        void Project(string name, IProjection projection, IReplicatedGroup group) => new ProjectionWorker(new ProjectionParts
        {
            Name = name,
            Node = context.Id.Value,
            Source = Source.Tag("tag"),
            Settings = _settings,
            Control = control,
            Target = projection.TargetIn(group),
            Journal = Task.FromResult(journal),
            NewsOf = of => news[of],
            Decode = (stored, _, offset) => [new EventEnvelope(offset, stored.Id, stored.Number, "", 0, [])],
            Time = time,
            Random = context.Random,
        }, node.Jobs).Start();
    }

    private async Task WriteAsync(JournalGroups journal, string id, Random random)
    {
        var client = await journal.WriterAsync(id).ConfigureAwait(false);
        var first = 1 + await client.HighestAsync(id).ConfigureAwait(false);
        var events = Enumerable.Range(0, 1 + random.Next(3)).Select((ReadOnlyMemory<byte>, IReadOnlyList<string>) (step) =>
            (new byte[random.Next(100) == 0 ? Content.MaxInline + 1 : sizeof(long)], HasTag(first + step) ? ["tag"] : []));
        await client.WriteAsync(id, first, [.. events]).ConfigureAwait(false);
        _written++;
    }

    private async Task OperateAsync(ProjectionAdmin admin, Random random)
    {
        if (await admin.ListAsync().ConfigureAwait(false) is not [_, ..] known)
            return;
        var (name, order) = (known[random.Next(known.Count)].Name, (ProjectionOrder)random.Next(3));
        await admin.OrderAsync(name, order).ConfigureAwait(false);
        if (order is ProjectionOrder.Rebuild)
            _simulation.Reached(Rebuilt);
    }

    /// <summary>Ends when both projections have all events. Only a paused one gets help, because that would hide a lost wake-up.</summary>
    private async Task EndAsync(ProjectionAdmin admin, JournalGroups journal, TypedGroup<Seen, long> model, TimeProvider time)
    {
        for (var left = Nodes.SelectMany(IdsOf).ToList(); left.Count > 0;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), time).ConfigureAwait(false);
            try
            {
                var all = await admin.ListAsync().ConfigureAwait(false);
                foreach (var paused in all.Where(status => status.Slices[0].State is ProjectionState.Paused))
                    await admin.ResumeAsync(paused.Name).ConfigureAwait(false);
                var highest = await (await journal.ReaderAsync(left[0]).ConfigureAwait(false)).HighestAsync(left[0]).ConfigureAwait(false);
                var counted = await model.QueryAsync(new Seen(left[0], 0)).ConfigureAwait(false);
                if (After(Math.Min(counted, _handled.GetValueOrDefault(left[0]).Number)) > highest)
                    left.RemoveAt(0);
            }
            catch (OperationFailedException)
            {
                // A group is still away.
            }
        }
    }

    /// <param name="Number">0 asks for the last number of the id.</param>
    private sealed record Seen(string Id, long Number);

    private sealed class LastNumbers(ProjectionSwarm swarm, MachineCode code) : StateMachine<Seen, long>, IProjection<Seen>
    {
        protected override bool RunsOnce => code.RunsOnce;

        public Seen CommandOf(EventEnvelope envelope) => new(envelope.PersistenceId, envelope.SequenceNr);

        protected override long Apply(Seen command)
        {
            var numbers = Dictionary<string, long>("last");
            var last = numbers.GetValueOrDefault(command.Id);
            if (command.Number == 0)
                return last;
            if (Fails(command.Number))
                throw new CommandRejectedException("this event fails");
            swarm._isMiscounted |= command.Number != After(last);
            if (code.Variant > 0)
                Counter($"luck {code.Variant}").Add(code.Draw());
            return numbers[command.Id] = command.Number;
        }
    }

    private sealed class Mails(ProjectionSwarm swarm, NodeId node, TimeProvider time) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            var (number, last) = (envelope.SequenceNr, swarm._handled.GetValueOrDefault(envelope.PersistenceId, (Number: 0, Node: node)));
            if (Fails(number))
                throw new InvalidOperationException("this event fails");
            swarm._isMiscounted |= number > After(last.Number);
            if (number <= last.Number || node != last.Node)
                swarm._simulation.Reached(number <= last.Number ? Repeated : Moved);
            swarm._handled[envelope.PersistenceId] = (Math.Max(number, last.Number), node);
            return Task.Delay(TimeSpan.FromMilliseconds(40), time, CancellationToken.None);      // so that faults hit a batch
        }
    }
}
