using Actors.Hosting;
using Actors.Persistence.Failover;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Echo = Actors.Application.Tests.FastFailoverTests.Echo;
using LeaseGate = Actors.Persistence.Failover.Gate;

namespace Actors.Application.Tests;

public sealed class GateTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static readonly string Mailboxes = $$"""
        priority.mailbox-type = "{{typeof(PriorityMailbox).AssemblyQualifiedName}}"
        small { mailbox-type = "Akka.Dispatch.BoundedMailbox", mailbox-capacity = 1, mailbox-push-timeout-time = 0 s }
        marked.mailbox-type = "{{typeof(MarkedMailbox).AssemblyQualifiedName}}"
        with-mailbox { type = Dispatcher, executor = default-executor, mailbox-type = "Akka.Dispatch.UnboundedMailbox" }
        akka.actor.mailbox.requirements."{{typeof(IMarked).FullName}}, Actors.Application.Tests" = marked
        akka.actor.deployment."/deployed/*".mailbox = priority
        """;

    private readonly Gates _gates = new(SystemClock.Instance);

    public interface IMarked : ISemantics;

    [Fact, Gate]
    public async Task Entities_singletons_and_their_children_pause_with_any_mailbox_and_other_actors_work()
    {
        var echo = Props.Create<Echo>();
        var kinds = new Dictionary<string, Props>
        {
            ["default"] = echo,
            ["priority"] = echo.WithMailbox("priority"),
            ["bounded"] = echo.WithMailbox("small"),
            ["built-in"] = echo.WithMailbox("unbounded"),
            ["dispatcher"] = echo.WithDispatcher("with-mailbox"),
            ["required"] = Props.Create<MarkedEcho>(),
            ["deployed"] = echo,
        };
        await using var fixture = await StartAsync(kinds);
        var parents = kinds.Keys.SelectMany(kind => new[] { AskEntityAsync(fixture, kind), AskSingletonAsync(fixture, kind) });
        List<IActorRef> actors = [.. await Task.WhenAll(parents)];
        var children = await Task.WhenAll(actors.Select(actor => AskAsync(actor, "child")));

        // A parent answers before its child has started, and a child with its own mailbox gets its gate only then.
        actors.AddRange(await Task.WhenAll(children.Select(child => AskAsync(child, "self"))));

        _gates.Close();
        var answers = actors.ConvertAll(actor => AskAsync(actor, "self"));
        await AskAsync(await AskAsync(fixture.System.ActorOf(kinds["priority"]), "child"), "self");

        Assert.All(actors, actor => Assert.IsType<GatedQueue>(CellOf(actor).Mailbox!.MessageQueue));
        Assert.DoesNotContain(answers, answer => answer.IsCompleted);
        Open();
        Assert.Equal(actors, await Task.WhenAll(answers));
        Assert.Null(_gates.Coverage.Trouble);
    }

    [Fact, Gate]
    public async Task An_entity_keeps_the_order_of_its_priority_mailbox_and_its_stash_also_after_a_restart()
    {
        await using var fixture = await StartAsync(new() { ["sorter"] = Props.Create<Sorter>().WithMailbox("priority") });
        var sorter = await AskEntityAsync(fixture, "sorter");

        foreach (var last in new object[] { "restart", "self" })
        {
            _gates.Close();
            Array.ForEach([1, 4, 2, 3], number => sorter.Tell(number));
            var order = sorter.Ask<int[]>("order", Patience);
            Open();

            Assert.Equal(Enumerable.Range(1, 4), await order);
            sorter.Tell(last);
            await AskAsync(sorter, "self");
        }
    }

    // A process may freeze just after it has read its clock.
    [Fact]
    public void A_queue_hands_out_no_message_that_arrived_after_the_look_at_the_clock()
    {
        var clock = new HookedClock();
        var gate = new LeaseGate(clock);
        var queue = new GatedQueue(ActorRefs.Nobody, gate, new UnboundedPriorityMessageQueue(message => (int)message, 2));
        gate.OpenUntil(TimeSpan.MaxValue);
        queue.Enqueue(ActorRefs.Nobody, new Envelope(2, ActorRefs.Nobody));
        clock.OnRead = () => queue.Enqueue(ActorRefs.Nobody, new Envelope(1, ActorRefs.Nobody));

        Assert.True(queue.TryDequeue(out var envelope));

        Assert.Equal(2, envelope.Message);
    }

    [Fact]
    public void A_paused_queue_keeps_its_order_and_gives_all_messages_to_the_dead_letters_at_its_end()
    {
        var queue = new GatedQueue(ActorRefs.Nobody, _gates.Entities, new UnboundedDequeMessageQueue());
        var deadLetters = new UnboundedMessageQueue();
        Array.ForEach([2, 3], number => queue.Enqueue(ActorRefs.Nobody, new Envelope(number, ActorRefs.Nobody)));

        Assert.False(queue.TryDequeue(out _));
        queue.EnqueueFirst(new Envelope(1, ActorRefs.Nobody));
        Assert.False(queue.TryDequeue(out _));
        Assert.Equal(3, queue.Count);
        queue.CleanUp(ActorRefs.Nobody, deadLetters);

        Assert.Equal([1, 2, 3], Enumerable.Range(0, 3).Select(_ => deadLetters.TryDequeue(out var letter) ? letter.Message : null));
    }

    [Fact, Gate]
    public async Task The_health_check_names_a_region_whose_tree_the_gate_does_not_recognise()
    {
        await using var fixture = await MemoryApp.StartAsync(declare: MemoryApp.WithFailover);
        var failover = HostParts.Of(fixture.System).Failover;
        await Eventually.TrueAsync("the check is healthy", () => failover.Health.Status is HealthStatus.Healthy);

        var actor = ((ExtendedActorSystem)fixture.System).SystemActorOf(Props.Create<Parent>(), "sharding");
        foreach (var name in new[] { "carts", "7", "ann" })
            actor = await AskAsync(actor, name);

        var health = await new Poller(Patience).UntilAsync(
            () => Task.FromResult(failover.Health), health => $"{health.Description}".Contains("the region 'carts' may answer"));
        Assert.Equal(HealthStatus.Degraded, health.Status);
    }

    [Theory]
    [InlineData("system/sharding/my%20carts/7/ann", "my carts")]
    [InlineData("remote/akka.tcp/app@host:1/system/sharding/carts/7/ann", "carts")]
    [InlineData("system/sharding/webReplicator/durableStore", null)]
    [InlineData("system/sharding/carts", null)]
    [InlineData("user/sharding/carts/7/ann", null)]
    public void A_path_tells_its_region(string path, string? region) =>
        Assert.Equal(region, ActorTree.RegionOf(ActorPath.Parse($"akka://app/{path}"), "sharding"));

    [Fact]
    public void The_health_check_says_so_when_Akka_shows_it_no_actor() => Assert.Contains("own mailbox", _gates.Coverage.Trouble);

    private static Task<IActorRef> AskAsync(IActorRef actor, object what) => actor.Ask<IActorRef>(what, Patience);

    private static Task<IActorRef> AskEntityAsync(MemoryApp fixture, string kind) =>
        AskAsync(ActorRegistry.For(fixture.System).Get<ShardRegion>(), new ShardingEnvelope(kind, "self"));

    private static Task<IActorRef> AskSingletonAsync(MemoryApp fixture, string kind)
    {
        var settings = ClusterSingletonProxySettings.Create(fixture.System);
        return AskAsync(fixture.System.ActorOf(ClusterSingletonProxy.Props($"/user/{kind}", settings)), "self");
    }

    private static ActorCell CellOf(IActorRef actor) => (ActorCell)((ActorRefWithCell)actor).Underlying;

    private void Open() => Array.ForEach([_gates.Entities, _gates.Singletons], gate => gate.OpenUntil(TimeSpan.MaxValue));

    /// <summary>Each kind of actor is an entity and a singleton with that name.</summary>
    private Task<MemoryApp> StartAsync(Dictionary<string, Props> kinds)
    {
        Open();
        return MemoryApp.StartAsync(akka =>
        {
            var extractor = HashCodeMessageExtractor.Create(2, _ => null);
            akka.AddSetup(_gates).WithShardRegion<ShardRegion>("echoes", kind => kinds[kind], extractor, new ShardOptions());
            FailoverSettings.AddTo(akka);
            akka.AddHocon(Mailboxes, HoconAddMode.Prepend).WithActors((system, _) =>
            {
                var settings = ClusterSingletonManagerSettings.Create(system);
                foreach (var (kind, props) in kinds)
                    system.ActorOf(ClusterSingletonManager.Props(props, settings), kind);
            });
        });
    }

    public sealed class PriorityMailbox(Settings settings, Config config) : UnboundedStablePriorityMailbox(settings, config)
    {
        protected override int PriorityGenerator(object message) => message as int? ?? int.MaxValue;
    }

    public sealed class MarkedMailbox(Settings settings, Config config)
        : MailboxType(settings, config), IProducesMessageQueue<MarkedMailbox.Marked>
    {
        public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Marked();

        public sealed class Marked : UnboundedMessageQueue, IMarked;
    }

    public sealed class MarkedEcho : UntypedActor, IRequiresMessageQueue<IMarked>
    {
        protected override void OnReceive(object message) => Sender.Tell(message is "child" ? Context.ActorOf<MarkedEcho>() : Self);
    }

    public sealed class Parent : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(Context.ActorOf<Parent>((string)message));
    }

    /// <summary>Stashes the question for the order once, and then answers it with the numbers that it has taken.</summary>
    public sealed class Sorter : UntypedActor, IWithUnboundedStash
    {
        private readonly List<int> _numbers = [];
        private bool _hasStashed;

        public IStash Stash { get; set; } = null!;

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case int number:
                    _numbers.Add(number);
                    break;
                case "order" when !_hasStashed:
                    _hasStashed = true;
                    Stash.Stash();
                    Stash.UnstashAll();
                    break;
                case "order":
                    Sender.Tell(_numbers.ToArray());
                    break;
                case "restart":
                    throw new InvalidOperationException("the test restarts this actor");
                default:
                    Sender.Tell(Self);
                    break;
            }
        }
    }

    private sealed class HookedClock : IClock
    {
        public Action? OnRead { get; set; }

        public TimeSpan Elapsed
        {
            get
            {
                OnRead?.Invoke();
                return TimeSpan.Zero;
            }
        }

        public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch;
    }
}
