using Actors.EntityRuntime;
using Actors.Flow;
using Actors.Hosting;
using Akka.Actor;

namespace Actors.Application.Tests.Flow;

/// <summary>What a process does when it has too much work of its own.</summary>
[Gate]
public sealed class NodeOverloadTests : IDisposable
{
    private readonly VirtualTimer _time = new();
    private readonly ActorSystem _system = ActorSystem.Create("overloaded");

    public void Dispose()
    {
        _system.Dispose();
        _time.Dispose();
    }

    [Fact]
    public void The_credit_shrinks_during_a_backlog_returns_after_it_and_is_shared_by_the_clients()
    {
        var hasBacklog = true;
        var credit = new NodeCredit(() => hasBacklog, memoryBytes: () => 64 << 20);
        var shrinking = Enumerable.Range(1, 10).Select(step => credit.At(step * TimeSpan.FromMilliseconds(100))).ToList();
        hasBacklog = false;

        Assert.Equal(NodeCredit.Least, shrinking[^1]);
        Assert.Equal(FlowControl.MaxCredit, credit.At(TimeSpan.FromSeconds(4)));
        credit.Clients = 32;
        Assert.Equal(1 << 20, credit.At(TimeSpan.FromDays(400)));
    }

    [Fact]
    public async Task An_entity_does_not_recover_for_a_caller_that_has_gone()
    {
        var recoveries = new Recoveries(atOnce: 1, _system.Scheduler, isMemoryShort: () => false);
        Assert.True(await recoveries.TryEnterAsync(caller: null));
        var impatient = recoveries.TryEnterAsync(new ModelCall(_time, 1, seconds: 1));
        var patient = recoveries.TryEnterAsync(new ModelCall(_time, 2));

        _time.Pass(2_000);
        recoveries.Leave();

        Assert.Equal((false, true), (await impatient, await patient));
    }

    [Theory]
    [InlineData(384, 512, 48, 320)]
    [InlineData(192, 256, 24, 160)]
    [InlineData(768, 1_024, 96, null)]
    [InlineData(450, 512, 56, null)]
    [InlineData(16_000, 16_000, 512, null)]
    public void Only_the_default_heap_of_a_small_container_makes_room_for_the_store(long heap, long container, long store, int? limit) =>
        Assert.Equal((long?)limit << 20, HeapLimit.For(heap << 20, container << 20, store << 20));

    [Fact]
    public void An_unrouted_call_gives_its_bytes_back_once()
    {
        var unrouted = new UnroutedCalls(maxBytes: 1_000_000_000);
        ModelCall[] calls = [new(_time, 1), new(_time, 2), new(_time, 3)];
        Array.ForEach(calls, call => unrouted.Add(call, requestBytes: 600_000_000));

        calls[0].Ticket!.OnAnswer(replyBytes: null);
        calls[0].Ticket!.End();
        Assert.True(unrouted.IsFull());
        calls[1].Ticket!.End();
        Assert.False(unrouted.IsFull());
    }

    [Fact]
    public async Task A_repeated_call_fails_as_not_applied_only_when_an_overload_has_refused_each_attempt()
    {
        var attempts = new Attempts();
        var call = new OpenCall<string>(HostParts.Of(_system).Calls) { Recipient = attempts, Request = "pay", Repeats = true };
        var reply = call.RunAsync(DiaryApp.Patience, CancellationToken.None);
        await Eventually.TrueAsync("the call is repeated", () => attempts.Count > 1);

        // A further repetition may come at any time.
        var refused = 0;
        await Eventually.TrueAsync("the call fails", () =>
        {
            for (; refused < attempts.Count; refused++)
            {
                Assert.False(reply.IsCompleted);
                call.Tell(new CallRefusal("full", IsOverload: true), ActorRefs.NoSender);
            }

            return reply.IsCompleted;
        });

        Assert.True((await Assert.ThrowsAsync<EntityFailedException>(() => reply)).NotApplied);
    }

    private sealed class Attempts : MinimalActorRef
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems);

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => Interlocked.Increment(ref _count);
    }
}
