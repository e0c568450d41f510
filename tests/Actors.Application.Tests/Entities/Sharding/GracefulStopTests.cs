using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Akka.Persistence;

namespace Actors.Application.Tests;

/// <summary>An entity finishes its commands before a hand-off or a passivation stops it.</summary>
public sealed class GracefulStopTests
{
    private const int Commands = 200;

    private readonly Witness _witness = new();

    [Fact]
    public void Work_that_shrinks_has_no_time_limit_and_work_that_stays_has_one()
    {
        var stop = new GracefulStop(TimeSpan.FromSeconds(60));
        (int Work, int Second)[] steps = [(3, 0), (2, 100), (1, 200), (5, 230), (1, 259), (1, 260)];

        Assert.Equal([false, false, false, false, false, true], steps.Select(s => stop.HasStalled(s.Work, TimeSpan.FromSeconds(s.Second))));
    }

    [Theory, Gate]
    [InlineData("persist")]
    [InlineData("persist async")]
    [InlineData("stash")]
    [InlineData("pipe")]
    [InlineData("two steps")]
    public async Task A_hand_off_lets_an_entity_answer_each_command_in_its_mailbox(string style)
    {
        await using var app = await EntityApp.StartAsync<Worker>(service: _witness);
        var workers = app.Get<Entities<Worker>>();
        var replies = Enumerable.Range(0, Commands).Select(_ => workers["ann"].Ask(new TryNumber(style))).ToList();
        await _witness.Started.Task.WaitAsync(DiaryApp.Patience);
        await ShardHasPassedAllAsync(workers.Region);

        workers.Region.Tell(GracefulShutdown.Instance);
        await Eventually.TrueAsync("the hand-off has begun", () => _witness.Shard!.GetChildren().Count() == 2);
        _witness.Release.SetResult();

        Assert.Equal(Enumerable.Range(1, Commands).Select(n => (long)n), (await Task.WhenAll(replies)).Order());
        await workers.Region.WatchAsync().WaitAsync(DiaryApp.Patience);
        Assert.Empty(_witness.Strangers);
    }

    [Fact, Gate]
    public async Task A_busy_entity_that_is_taken_for_idle_finishes_its_commands_and_then_takes_the_later_ones()
    {
        var options = new ShardOptions { PassivateIdleEntityAfter = TimeSpan.FromMilliseconds(100) };
        await using var app = await EntityApp.StartAsync<Worker>(options, service: _witness);
        var worker = app.Get<Entities<Worker>>()["ann"];
        for (var i = 0; i < Commands; i++)
            worker.Tell(new TryNumber("persist"));
        await _witness.Started.Task.WaitAsync(DiaryApp.Patience);
        await Eventually.TrueAsync("the stop message waits", () => _witness.Cell!.NumberOfMessages + _witness.Stashed() > Commands - 1);

        var later = worker.Ask(new TryNumber("persist"));
        _witness.Release.SetResult();

        Assert.Equal(Commands + 1, await later);
        Assert.True(_witness.Stops > 0);
        Assert.Empty(_witness.Strangers);
    }

    [Fact, Gate]
    public async Task An_entity_that_never_empties_its_stash_is_stopped_with_a_warning_and_its_callers_hear_of_it()
    {
        var options = new ShardOptions { PassivateIdleEntityAfter = TimeSpan.FromMilliseconds(100) };
        await using var app = await EntityApp.StartAsync<Hoarder>(options, "akka.cluster.sharding.handoff-timeout = 200 ms");
        app.Get<Entities<Hoarder>>()["bob"].Tell(new Knock());

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => app.Get<Entities<Hoarder>>()["ann"].Ask(new Knock()));

        Assert.Equal(("Hoarder 'ann' could not answer Knock: it has stopped", true), (failure.Message, failure.IsTransient));
        await app.LogsAsync("Hoarder 'ann' is stopped with unfinished commands");
        await app.LogsAsync("Hoarder 'bob' is stopped before it has handled 1 messages, which are lost");
    }

    [Fact, Gate]
    public async Task The_stop_message_of_the_application_stays_and_its_options_are_not_changed()
    {
        ShardOptions own = new() { HandOffStopMessage = "goodbye" }, plain = new();
        await using var app = await EntityApp.StartAsync<Worker>(own, service: _witness);
        await using var other = await EntityApp.StartAsync<Hoarder>(plain);
        _witness.Release.SetResult();
        await app.Get<Entities<Worker>>()["ann"].Ask(new TryNumber("persist"));

        app.Get<Entities<Worker>>().Region.Tell(GracefulShutdown.Instance);

        await Eventually.TrueAsync("the entity stops", () => _witness.Stops > 0);
        Assert.Equal(["goodbye"], _witness.Strangers);
        Assert.Null(plain.HandOffStopMessage);
    }

    [Fact, Gate]
    public async Task An_entity_keeps_the_mailbox_that_it_asks_for()
    {
        var hocon = $$"""
            akka.actor.mailbox.requirements { "{{typeof(IShortestFirst).AssemblyQualifiedName}}" = shortest-first }
            shortest-first.mailbox-type = "{{typeof(ShortestFirst).AssemblyQualifiedName}}"
            """;
        await using var app = await EntityApp.StartAsync<Sorter>(hocon: hocon);

        Assert.Equal(nameof(ShortestFirst.Queue), await app.Get<Entities<Sorter>>()["ann"].Ask(new Where()));
    }

    private static Task<CurrentShardRegionState> ShardHasPassedAllAsync(IActorRef region) =>
        region.Ask<CurrentShardRegionState>(GetShardRegionState.Instance);

    public interface IShortestFirst : ISemantics;

    public sealed class ShortestFirst(Settings settings, Config config)
        : MailboxType(settings, config), IProducesMessageQueue<ShortestFirst.Queue>
    {
        public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Queue();

        [System.Diagnostics.CodeAnalysis.SuppressMessage("Naming", "CA1711", Justification = "It is a queue.")]
        public sealed class Queue() : UnboundedPriorityMessageQueue(message => $"{message}".Length, 1), IShortestFirst;
    }

    private sealed class Sorter : UntypedActor, IRequiresMessageQueue<IShortestFirst>
    {
        protected override void OnReceive(object message) => Sender.Tell(EntityQueue.Of((ActorCell)Context)!.Inner.GetType().Name);
    }

    private sealed class Witness
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The first command waits for it.</summary>
        public TaskCompletionSource Release { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<object> Strangers { get; } = [];

        public ActorCell? Cell { get; set; }

        public ActorCell? Shard => ((ActorRefWithCell?)Cell?.Parent)?.Underlying as ActorCell;

        public int Stops { get; set; }

        public int Stashed() => GracefulStop.WorkInside(EntityQueue.Of(Cell)!.Actor);
    }

    private sealed class Hoarder : UntypedActor, IWithUnboundedStash
    {
        public IStash Stash { get; set; } = null!;

        protected override void OnReceive(object message) => Stash.Stash();
    }

    /// <summary>Counts commands in several styles. Its handler takes every message.</summary>
    private sealed class Worker(Witness witness) : UntypedPersistentActor
    {
        private long _count;
        private bool _waits;

        public override string PersistenceId => "worker";

        protected override void OnRecover(object message) => _count += message is Written ? 1 : 0;

        protected override void PostStop() => witness.Stops++;

        protected override void OnCommand(object message)
        {
            witness.Cell = (ActorCell)Context;
            if (witness.Started.TrySetResult())
                witness.Release.Task.Wait(DiaryApp.Patience);
            switch (message)
            {
                case TryNumber { Kind: "persist" }: Persist(new Written(""), _ => Count()); break;
                case TryNumber { Kind: "persist async" }: PersistAsync(new Written(""), _ => Count()); break;
                case TryNumber { Kind: "two steps" }: Self.Forward(new TryNumber("persist")); break;
                case TryNumber when _waits: Stash.Stash(); break;
                case TryNumber command:
                    _waits = command.Kind is "stash";
                    Task.Delay(_waits ? 1 : 200).PipeTo(Self, Sender, () => Akka.Done.Instance);
                    break;
                case Akka.Done:
                    _waits = false;
                    Count();
                    Stash.Unstash();
                    break;
                default:
                    witness.Strangers.Enqueue(message);
                    Context.Stop(Self);
                    break;
            }
        }

        private void Count() => Sender.Tell(++_count);
    }
}
