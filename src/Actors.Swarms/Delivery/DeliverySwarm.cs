using System.Globalization;
using Actors.Delivery;
using Actors.Membership;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>
/// Tests reliable links under all faults at once. Each seed chooses guarantee, ack level, durability, windows, faults and load. Safety is checked at every
/// step, liveness after all faults have ended.
/// </summary>
internal sealed class DeliverySwarm
{
    internal const string InboxName = "inbox";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LivenessLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan NoticeLimit = TimeSpan.FromMilliseconds(100);      // for the news that a consumer has stopped
    private static readonly NodeId Receiver = new("r");

    private readonly Simulation _simulation;
    private readonly SortedDictionary<string, LinkRecord> _records = new(StringComparer.Ordinal);   // by incarnation of a sender, such as s1~2
    private readonly Dictionary<NodeId, string> _living = [];
    private TimeSpan? _consumerStoppedAt;

    private DeliverySwarm(Simulation simulation, LinkPlan plan) => (_simulation, Plan) = (simulation, plan);

    internal LinkPlan Plan { get; }

    internal bool ConsumerHasStopped => _consumerStoppedAt is not null;

    /// <summary>Runs one seed.</summary>
    /// <param name="seed">Any number.</param>
    /// <param name="options">Values that the seed must not choose: loss and duplication.</param>
    /// <param name="plan">Faults to use instead of those that the seed chooses.</param>
    /// <param name="simulation">Trace settings.</param>
    /// <exception cref="ArgumentException">The options have members, but links have none.</exception>
    public static SwarmRun Run(long seed, SwarmOptions? options = null, FaultPlan? plan = null, SimulationOptions? simulation = null)
    {
        options ??= new SwarmOptions();
        if (options.Nodes is not null || options.Down > 0)
            throw new ArgumentException("Nodes and Down are for groups; a link has two sides");
        Action<DeliveryMessage> observer = _ => { };
        using var run = new Simulation(seed, (simulation ?? new SimulationOptions()) with
        {
            Config = ActorsConfig.Default,
            Codec = message =>
            {
                if (message is not DeliveryMessage known)
                    return message;
                observer(known);
                return DeliveryCodec.Decode(DeliveryCodec.Manifest(known), DeliveryCodec.Encode(known));
            },
        });
        var random = run.RandomFor("swarm");
        var swarm = new DeliverySwarm(run, LinkPlan.Draw(random).WithConsumer(run.RandomFor("consumer")));
        observer = new LinkWire(run, swarm.Plan.Settings).OnMessage;
        return swarm.Run(options, plan, senders: 1 + random.Next(3));
    }

    internal LinkRecord? RecordOf(string content) => LinkPlan.Parse(content) is { } parsed ? _records.GetValueOrDefault(parsed.Life) : null;

    /// <summary>Decides whether the consumer stops now.</summary>
    internal bool StopsConsumer(Random random)
    {
        if (Plan.Stops == 0 || _simulation.Now > Duration || random.NextDouble() >= Plan.Stops)
            return false;
        _consumerStoppedAt = _simulation.Now;
        return true;
    }

    internal void OnDelivered(string content)
    {
        if (_simulation.Now - _consumerStoppedAt > NoticeLimit)
            _simulation.World.Fail("Nothing For A Dead Consumer", $"'{content}' went to a consumer that stopped at {_consumerStoppedAt}");
        if (LinkPlan.Parse(content) is { } parsed && _records.TryGetValue(parsed.Life, out var record))
            record.OnDelivered(content, parsed.Label);
        else
            _simulation.World.Fail("PL3 No Creation", $"'{content}' was delivered, but no producer sends such a text");
    }

    private SwarmRun Run(SwarmOptions options, FaultPlan? plan, int senders)
    {
        _simulation.AddNode(Receiver.Value, StartReceiver);
        for (var i = 1; i <= senders; i++)
            _simulation.AddNode($"s{i}", StartSender);
        plan ??= options.Change(DrawPlan());
        Watch();
        try
        {
            _simulation.Execute(plan);
            _simulation.RunFor(Duration + TimeSpan.FromSeconds(5));
            _simulation.Heal();
            Settle();
            _simulation.RunFor(TimeSpan.FromSeconds(2));
            CheckLedger();
            return Result(null);
        }
        catch (SimulationFailedException failure)
        {
            return Result(failure);
        }

        SwarmRun Result(SimulationFailedException? failure) => SwarmRun.Of(_simulation, (int)_records.Values.Sum(record => record.Sent), failure, plan);
    }

    private FaultPlan DrawPlan()
    {
        FaultKind[] kinds =
        [
            FaultKind.Crash, FaultKind.Crash, FaultKind.Pause, FaultKind.Suspend, FaultKind.Isolate, FaultKind.Partition, FaultKind.CutOneWay, FaultKind.Clog,
            FaultKind.ClockDrift, FaultKind.ClockJump, FaultKind.DiskStall,
        ];
        var needsDisk = Plan.DurableInbox || Plan.DurableOutbox;
        return new FaultMix
        {
            Nodes = [.. _simulation.Nodes.Select(node => node.Id)],
            Kinds = needsDisk ? [.. kinds, FaultKind.SyncFailure, FaultKind.DiskFull] : kinds,
            Duration = Duration,
            LongestFault = TimeSpan.FromSeconds(3),
        }.Draw(_simulation.RandomFor("plan"));
    }

    private void StartReceiver(SimNodeContext context)
    {
        var store = Plan.DurableInbox ? context.OpenStore() : null;
        var environment = EnvironmentOf(context, store);
        var start = () => StartConsumer(context, environment);
        var receiver = start();
        context.ActorOf(Props.Create(() => new LinkSupervisor(this, receiver, start, context.Random)), "supervisor");
    }

    /// <returns>The consumer's receiver.</returns>
    private IActorRef StartConsumer(SimNodeContext context, DeliveryEnvironment environment)
    {
        _consumerStoppedAt = null;
        var store = environment.Store?.Store;
        var ledger = store is null ? null : LinkConsumer.ReadLedger(store);
        foreach (var (life, record) in _records)
            record.OnReceiverStarted(ledger?.Count(content => LinkPlan.Parse(content)!.Value.Life == life));
        var consumer = context.ActorOf(Props.Create(() => new LinkConsumer(this, context.Random, store)), "consumer");
        var mailbox = new WatchedMailbox(consumer, _simulation.Provider, this);
        return context.ActorOf(DeliveryReceiver.Props(InboxName, mailbox, new ReusingCodec(), Plan.Settings, environment), InboxName);
    }

    private void StartSender(SimNodeContext context)
    {
        var store = Plan.DurableOutbox ? context.OpenStore() : null;
        var life = string.Create(CultureInfo.InvariantCulture, $"{context.Id}~{context.Life}");
        var record = new LinkRecord(_simulation, Plan, life);
        _records.Add(life, record);
        _living[context.Id] = life;
        var environment = EnvironmentOf(context, store);
        var props = DeliverySender.Props(context.Id, $"{Receiver}/{InboxName}", new ReusingCodec(), Plan.Settings, environment);
        var sender = context.ActorOf(props, "link");
        context.ActorOf(Props.Create(() => new LinkProducer(record, Plan, context.Random, sender)), "producer");
    }

    private static DeliveryEnvironment EnvironmentOf(SimNodeContext context, IStore? store) => new(
        context.Peers, context.Clock, context.Random,
        store is null ? null : new DeliveryStore(store, context.ActorOf(StoreWriter.Props(store, context.Clock), "store")));

    private void Watch()
    {
        _simulation.Sometimes("a receiver was started again", () => _simulation.Node(Receiver).CurrentLife is { Number: > 1 });
        _simulation.Sometimes("a sender with an outbox was started again", () => Plan.DurableOutbox && _records.Count > _living.Count);
        _simulation.Sometimes("a receiver with an inbox was started again", () => Plan.DurableInbox && _simulation.Node(Receiver).CurrentLife is { Number: > 1 });
        _simulation.Sometimes("a consumer has stopped", () => ConsumerHasStopped);
        _simulation.Sometimes("a consumer is slow", () => Plan.JobTime > TimeSpan.Zero);
        _simulation.Sometimes("messages were sent in chunks", () => Plan.MaxBytes > Plan.Settings.ChunkBytes);
        foreach (var guarantee in Enum.GetValues<Guarantee>())
            _simulation.Sometimes($"links are {guarantee}", () => Plan.Settings.Guarantee == guarantee);
        _simulation.Sometimes("a message became a dead letter", () => _records.Values.Any(record => record.HasDeadLetter));
    }

    /// <summary>Waits until everything that must happen has happened. A producer that continues to send gets time for its remaining messages.</summary>
    private void Settle()
    {
        try
        {
            _simulation.RunUntil(() => Missing() is null, LivenessLimit + (Plan.JobTime * Plan.Messages * _records.Count));
        }
        catch (SimulationFailedException failure) when (failure.Property == "The Run Finishes")
        {
            _simulation.Fail("PL1 Reliable Delivery", Missing() ?? failure.Detail);
        }
    }

    private string? Missing()
    {
        foreach (var (life, record) in _records)
        {
            var isAlive = _living.ContainsValue(life);
            if (isAlive && record.Sent < Plan.Messages)
                return $"{life} has sent {record.Sent} of {Plan.Messages}";
            if (record.Missing(isAlive) is { } missing)
                return missing;
        }

        return null;
    }

    /// <summary>Checks that a consumer with a store has exactly the sent messages on its disk: each once, in order.</summary>
    private void CheckLedger()
    {
        if (!Plan.DurableInbox)
            return;
        var ledger = LinkConsumer.ReadLedger(_simulation.Node(Receiver).Disk).GroupBy(content => LinkPlan.Parse(content)!.Value.Life).ToDictionary(group => group.Key, group => group.ToList());
        foreach (var (life, record) in _records)
        {
            var entries = ledger.GetValueOrDefault(life, []);
            for (var i = 0; i < entries.Count; i++)
            {
                if (entries[i] != Plan.ContentOf(life, i + 1))
                    _simulation.Fail("LPL2 Processed Once", $"entry {i + 1} of {life} on the consumer's disk is {entries[i]}");
            }

            if (entries.Count < record.HighestProcessed)
                _simulation.Fail("LPL1 Processed Stays", $"{life} was told that message {record.HighestProcessed} is processed; the consumer's disk has {entries.Count}");
        }
    }
}
