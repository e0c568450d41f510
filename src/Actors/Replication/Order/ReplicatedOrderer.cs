using System.Buffers.Binary;
using System.Threading.Channels;
using Actors.Membership;
using Actors.Replication.Client;
using Akka.Actor;

namespace Actors.Replication.Order;

/// <summary>The total order of a replicated group, as one of its nodes uses it. Writes go to the primary, and reads to this node's replica.</summary>
/// <param name="group">The replicated group; see <see cref="GroupFor"/>.</param>
/// <param name="node">The node's actor.</param>
/// <param name="kept">The number of places that the group keeps for members that lag.</param>
/// <param name="keptBytes">The largest size of the entries that it keeps.</param>
internal sealed class ReplicatedOrderer(GroupId group, IActorRef node, long kept, long keptBytes) : IOrderer
{
    /// <summary>The number of published runs of entries that are held for followers that lag. A follower that is further behind reads them from the state.</summary>
    private const int EventsKept = 256;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Dates the entries of a group with a retention. Null for any other.</summary>
    public TimeProvider? Clock { get; init; }

    /// <summary>The name of the replicated group that orders the messages of <paramref name="user"/>.</summary>
    public static GroupId NameFor(GroupId user) => new($"{ReservedGroups.OrderPrefix}{user}");

    /// <summary>The settings of the replicated group that orders the messages of <paramref name="user"/>, on its members.</summary>
    public static GroupSettings GroupFor(GroupId user, IReadOnlyList<NodeId> members, TimeSpan heartbeatInterval, TimeSpan electionTimeout) => new()
    {
        Id = NameFor(user),
        InitialMembers = members,
        Commit = CommitRule.Majority,
        MinInView = 1,
        HeartbeatInterval = heartbeatInterval,
        ElectionTimeout = electionTimeout,
        KickAfter = 3 * electionTimeout,
        EventsKept = EventsKept,
        StateMachine = () => new OrderMachine(),
    };

    public void Order(NodeId sender, long incarnation, long first, IReadOnlyList<ReadOnlyMemory<byte>> entries, Action<OrderOutcome, string> complete)
    {
        ReadOnlySpan<long> time = Clock is null ? [] : [Clock.GetUtcNow().ToUnixTimeMilliseconds()];
        var command = OrderCodec.WriteCommand(new OrderedEntries(0, sender, incarnation, first, entries), kept, keptBytes, time);
        Client(new Submit(command, default, null, reply => complete(
            reply.Outcome switch
            {
                Outcome.Ok => OrderOutcome.Ordered,
                var outcome when outcome.IsPermanentFailure() => OrderOutcome.Refused,
                _ => OrderOutcome.Unknown,
            },
            reply.Error)));
    }

    public void Read(long after, Action<OrderPage?> complete) => Read(after, ReadMode.Stale, complete);

    // A page after all places has no entries, but it names the last place.
    public void ReadEnd(Action<long?> complete) => Read(long.MaxValue - 1, ReadMode.Linearizable, page => complete(page?.Last));

    private void Read(long after, ReadMode mode, Action<OrderPage?> complete)
    {
        var query = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(query, after);
        Client(new Query(
            query, mode, ReadTimeout, reply => complete(reply.Outcome is Outcome.Ok ? OrderCodec.ReadPage(reply.Payload) : null)));
    }

    public IDisposable Follow(Action<OrderedEntries> listener)
    {
        var follower = new Follower(listener, this);
        Replica(new Subscribe(OrderMachine.RunPrefix, null, follower));
        return follower;
    }

    private void Client(object message) => node.Tell(new ForClient(group, message), ActorRefs.NoSender);

    private void Replica(object message) => node.Tell(new ForReplica(group, message), ActorRefs.NoSender);

    /// <summary>Passes each published run of entries to a listener. It takes the place of a channel's queue.</summary>
    private sealed class Follower(Action<OrderedEntries> listener, ReplicatedOrderer orderer) : ChannelWriter<GroupEvent>, IDisposable
    {
        public override bool TryWrite(GroupEvent item)
        {
            listener(OrderCodec.ReadRun(item.Payload));
            return true;
        }

        public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellationToken = default) => new(true);

        public void Dispose() => orderer.Replica(new Unsubscribe(this));
    }
}
