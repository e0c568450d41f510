using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Timing;
using Akka.Actor;
using Akka.TestKit;
using Xunit.Abstractions;
using static Actors.Testing.Entries;

namespace Actors.Tests.ReplicationTests;

/// <summary>The receiving side of a state transfer alone, when an earlier transfer has left data.</summary>
public sealed class StateReceiverTests(ITestOutputHelper output) : RealTimeTest(ActorsConfig.Default, output: output)
{
    private static readonly StateOffer Offer = new(Group, new Epoch(2), Member("n1"), Member("n2"), At(2, 9), default);

    private readonly InMemoryStore _store = new();

    [Fact, Gate]
    public void A_range_that_this_transfer_has_reported_as_held_is_not_fetched_again()
    {
        var (receiver, replica, fetches) = Start();
        receiver.Tell(Same(fetches.First().Held!));
        AwaitAssert(() => Assert.Equal(fetches.First().Held!.End, fetches.Last().At.Key.ToArray()));
        receiver.Tell(new StateChunk(Offer.Group, Offer.Epoch, Offer.From, Offer.To, Offer.Position, 0, fetches.Last().At, null, null, [], StateRange.Checksum([])));
        replica.ExpectMsg<StateReceived>();
        Assert.Equal("1"u8.ToArray(), _store.Get(Table.State, Keys.State(1).Of("a"u8.ToArray())));
    }

    [Fact]
    public void A_range_that_only_an_earlier_transfer_has_reported_as_held_is_fetched_again()
    {
        var (receiver, replica, fetches) = Start();
        var held = fetches.First().Held!;
        receiver.Tell(Same(held with { Hash = held.Hash + 1 }));        // the same length with other content
        receiver.Tell(Same(held with { End = [.. held.End, 0] }));      // the same content in a longer range
        StatePiece[] pieces = [new("a"u8.ToArray(), 0, 1, "2"u8.ToArray())];
        receiver.Tell(new StateChunk(Offer.Group, Offer.Epoch, Offer.From, Offer.To, Offer.Position, 0, StateCursor.Start, null, null, pieces, StateRange.Checksum(pieces)));
        replica.ExpectMsg<StateReceived>();
        Assert.Equal("2"u8.ToArray(), _store.Get(Table.State, Keys.State(1).Of("a"u8.ToArray())));
    }

    private (IActorRef Receiver, TestProbe Replica, ConcurrentQueue<FetchState> Fetches) Start()
    {
        var left = new WriteSet();
        left.Put(Table.State, Keys.State(1).Of("a"u8.ToArray()), "1"u8.ToArray());
        _store.Write(left, sync: true);
        var clock = SystemClock.Instance;
        var (replica, writer, fetches) = (CreateTestProbe(), Sys.ActorOf(StoreWriter.Props(_store, clock)), new ConcurrentQueue<FetchState>());
        var settings = new GroupSettings { Id = Group, InitialMembers = [new("n1")], StateMachine = () => new KeyValueMachine() };
        var window = new FetchWindow(settings, new Downloads(), long.MaxValue);
        var receiver = replica.ChildActorOf(
            StateReceiver.Props(_store, new ClosableWriter(writer), Keys.State(1), Offer, settings, window, clock, fetches.Enqueue));
        AwaitCondition(() => !fetches.IsEmpty);
        return (receiver, replica, fetches);
    }

    private static StateChunk Same(HeldRange held)
        => new(Offer.Group, Offer.Epoch, Offer.From, Offer.To, Offer.Position, 0, StateCursor.Start, new StateCursor(held.End, 0), held.Hash, [], StateRange.Checksum([]));
}
