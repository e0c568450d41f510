using System.Collections.Concurrent;
using System.Collections.Immutable;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Akka.Hosting;

namespace Actors.Application.Tests;

/// <summary>A shard is handed off while the mailboxes of sharding lose messages. Akka alone would wait for an hour.</summary>
public sealed class HandOffTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static readonly string Hocon = $$"""
        lossy { type = Dispatcher, executor = default-executor, mailbox-type = "{{typeof(LossyMailbox).AssemblyQualifiedName}}" }
        akka.cluster.sharding { use-dispatcher = lossy, handoff-timeout = 1 h, rebalance-interval = 100 ms }
        """;

    private readonly Losses _losses = new();
    private readonly MovesOnRequest _strategy = new();

    private enum Loss
    {
        None,
        Question,
        Answer,
    }

    [Fact, Gate]
    public async Task A_shard_serves_again_although_each_message_of_its_hand_off_is_lost_once()
    {
        await using var fixture = await StartAsync();
        var region = StartRegion(fixture, PoisonPill.Instance);
        var first = await region.AskRepeating<IActorRef>("self", Patience);
        foreach (var question in new[] { "BeginHandOff", "HandOff" })
        {
            _losses.Planned.Enqueue((question, Loss.Question));
            _losses.Planned.Enqueue((question, Loss.Answer));
        }

        _strategy.Move();

        await first.WatchAsync().WaitAsync(Patience);
        Assert.NotEqual(first, await region.AskRepeating<IActorRef>("self", Patience));
        Assert.Empty(_losses.Planned);
    }

    [Fact, Gate]
    public async Task An_entity_that_stops_slowly_has_no_successor_before_its_end_and_its_region_is_not_asked_again()
    {
        await using var fixture = await StartAsync();
        var region = StartRegion(fixture, stopMessage: "ignored");
        var first = await region.AskRepeating<IActorRef>("self", Patience);
        _strategy.Move();
        await new Poller(Patience).UntilAsync(() => _losses.Arrived("HandOff") == 2);      // at the region, and at the shard

        var second = region.AskRepeating<IActorRef>("self", Patience);
        var questions = _losses.Arrived(nameof(Identify));
        await new Poller(Patience).UntilAsync(() => _losses.Arrived(nameof(Identify)) > questions + 2);

        Assert.False(second.IsCompleted);
        fixture.System.Stop(first);
        Assert.NotEqual(first, await second);
        Assert.Equal(2, _losses.Arrived("HandOff"));
        fixture.System.Stop(await second);      // the region's shutdown would wait for it
    }

    private Task<MemoryApp> StartAsync() =>
        MemoryApp.StartAsync(akka => akka.AddSetup(_losses).AddHocon(Hocon, HoconAddMode.Prepend), MemoryApp.WithFailover);

    private IActorRef StartRegion(MemoryApp fixture, object stopMessage)
    {
        var sharding = ClusterSharding.Get(fixture.System);
        var settings = ClusterShardingSettings.Create(fixture.System).WithStateStoreMode(StateStoreMode.DData);
        return sharding.Start("echoes", Props.Create<FastFailoverTests.Echo>(), settings, new OneShard(), _strategy, stopMessage);
    }

    /// <summary>The losses, one after the other, by the names of the questions.</summary>
    private sealed class Losses : Setup
    {
        private readonly ConcurrentQueue<string> _arrived = [];

        public ConcurrentQueue<(string Question, Loss Loss)> Planned { get; } = [];

        public int Arrived(string name) => _arrived.Count(other => other == name);

        public Loss Of(object message)
        {
            var name = message.GetType().Name;
            _arrived.Enqueue(name);
            var isNext = Planned.TryPeek(out var next) && next.Question == name;
            return isNext && Planned.TryDequeue(out _) ? next.Loss : Loss.None;
        }
    }

    private sealed class LossyMailbox(Settings settings, Config config) : MailboxType(settings, config), IProducesMessageQueue<LossyQueue>
    {
        public override IMessageQueue Create(IActorRef owner, ActorSystem system) =>
            new LossyQueue(system.Settings.Setup.Get<Losses>().Value);
    }

    private sealed class LossyQueue(Losses losses) : UnboundedDequeMessageQueue, IMessageQueue
    {
        void IMessageQueue.Enqueue(IActorRef receiver, Envelope envelope)
        {
            var loss = losses.Of(envelope.Message);
            if (loss is not Loss.Question)
                Enqueue(receiver, loss is Loss.Answer ? new Envelope(envelope.Message, ActorRefs.Nobody) : envelope);
        }
    }

    private sealed class OneShard : IMessageExtractor
    {
        public const string Id = "a shard/with *odd* signs";

        public string EntityId(object message) => "entity";

        public object EntityMessage(object message) => message;

        public string ShardId(object message) => Id;

        public string ShardId(string entityId, object? messageHint = null) => Id;
    }

    private sealed class MovesOnRequest : IShardAllocationStrategy
    {
        private IImmutableSet<string> _next = [];

        public void Move() => Volatile.Write(ref _next, [OneShard.Id]);

        public Task<IActorRef> AllocateShard(
            IActorRef requester, string shardId, IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations) =>
            Task.FromResult(currentShardAllocations.Keys.Single());

        public Task<IImmutableSet<string>> Rebalance(
            IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations, IImmutableSet<string> rebalanceInProgress) =>
            Task.FromResult(Interlocked.Exchange(ref _next, []));
    }
}
