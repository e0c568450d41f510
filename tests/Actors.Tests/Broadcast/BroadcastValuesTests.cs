using Actors.Broadcast;
using Actors.Membership;
using CsCheck;

namespace Actors.Tests.BroadcastTests;

public sealed class BroadcastValuesTests
{
    private static readonly ParticipantId A = new(new NodeId("a"), 1), B = new(new NodeId("b"), 1), C = new(new NodeId("c"), 1);

    [Fact]
    public void Causal_order_matches_a_naive_model_for_every_order_of_arrival() =>
        Gen.Int[0, 1_000_000].Sample(seed =>
        {
            var random = new Random(seed);
            ParticipantId[] members = [A, B, C];
            var senders = members.ToDictionary(member => member, _ => new DeliveryOrder(Ordering.Causal));
            var pasts = new Dictionary<MessageId, HashSet<MessageId>>();
            var delivered = members.ToDictionary(member => member, _ => new List<MessageId>());
            var onTheWay = members.ToDictionary(member => member, _ => new List<Item>());
            for (var step = 0; step < 60; step++)
            {
                var member = members[random.Next(3)];
                if (random.Next(3) == 0)
                {
                    var id = new MessageId(member, delivered[member].Count(d => d.Origin == member) + 1);
                    var item = new Item(id, senders[member].TakeDependencies(member), default);
                    pasts[id] = [.. delivered[member]];
                    senders[member].Add(item);
                    Drain(member);
                    foreach (var other in members.Where(other => other != member))
                        onTheWay[other].Add(item);
                }
                else if (onTheWay[member].Count > 0)
                {
                    var at = random.Next(onTheWay[member].Count);
                    senders[member].Add(onTheWay[member][at]);
                    onTheWay[member].RemoveAt(at);
                    Drain(member);
                }
            }

            foreach (var member in members)
            {
                foreach (var item in onTheWay[member])
                    senders[member].Add(item);
                Drain(member);
                Assert.Equal(pasts.Count, delivered[member].Count);
                Assert.Equal(0, senders[member].Waiting);
            }

            void Drain(ParticipantId member)
            {
                while (senders[member].Next() is { } item)
                {
                    Assert.Subset(delivered[member].ToHashSet(), pasts[item.Id]);
                    delivered[member].Add(item.Id);
                }
            }
        });

    [Fact]
    public void A_message_names_only_its_direct_dependencies()
    {
        var order = new DeliveryOrder(Ordering.Causal);
        order.Add(new Item(new MessageId(A, 1), [], default));
        Assert.NotNull(order.Next());
        order.Add(new Item(new MessageId(B, 1), [new MessageId(A, 1)], default));
        Assert.NotNull(order.Next());

        Assert.Equal([new MessageId(B, 1)], order.TakeDependencies(C));
        Assert.Empty(order.TakeDependencies(C));
    }

    [Fact]
    public void No_message_waits_for_a_skipped_one()
    {
        var order = new DeliveryOrder(Ordering.Causal);
        order.Add(new Item(new MessageId(A, 3), [], default));
        order.Add(new Item(new MessageId(A, 5), [], default));
        order.Add(new Item(new MessageId(B, 1), [new MessageId(A, 4)], default));
        Assert.Null(order.Next());

        Assert.Equal(1, order.Skip(A, 4));

        Assert.Equal([new MessageId(A, 5), new MessageId(B, 1)], [order.Next()!.Id, order.Next()!.Id]);
    }

    [Fact]
    public void An_order_replaces_places_of_an_old_sequencer_but_never_final_ones()
    {
        var log = new OrderLog();
        log.Merge(LogPosition.Zero, [Place(1, A, 1), Place(1, A, 2), Place(1, B, 1)], final: 0);
        Assert.Equal((2, 1), (log.OrderedOf(A), log.OrderedOf(B)));

        log.Merge(new LogPosition(new Epoch(1), 1), [Place(2, B, 1)], final: 1);

        Assert.Equal(new LogPosition(new Epoch(2), 2), log.Last);
        Assert.Equal((1, 1), (log.OrderedOf(A), log.OrderedOf(B)));
        var e = Assert.Throws<InvalidOperationException>(() => log.Merge(new LogPosition(new Epoch(1), 1), [Place(3, A, 2)], final: 2));
        Assert.Contains("has delivered up to index 2", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_order_still_knows_which_forgotten_messages_had_places()
    {
        var log = new OrderLog();
        log.Merge(LogPosition.Zero, [Place(1, A, 1), Place(1, A, 2), Place(1, B, 1)], final: 0);
        log.Forget(2);
        Assert.Equal((2, 3), (log.Base.Index, log.Last.Index));
        Assert.True(log.Has(new LogPosition(new Epoch(1), 1)));

        var other = new OrderLog();
        other.Reset(log.Base, log.OrderedAtBase);

        Assert.Equal((2, 0, 2L), (other.OrderedOf(A), other.OrderedOf(B), other.Last.Index));
    }

    [Fact]
    public void A_held_message_stays_after_a_cut_until_all_members_have_it()
    {
        var stream = new MessageStream(A, window: 64);
        stream.Add(new Item(new MessageId(A, 2), [], new byte[10]), hold: true, TimeSpan.Zero);

        Assert.Equal(2, stream.Cut(3, TimeSpan.Zero));

        Assert.Equal((3, 3, 10), (stream.UpTo, stream.Top, stream.Bytes));
        Assert.NotNull(stream.Find(2));
        stream.Forget(3);
        Assert.Equal((null, 0), (stream.Find(2), stream.Bytes));
    }

    [Fact]
    public void A_cut_over_any_distance_takes_no_time()
    {
        var stream = new MessageStream(A, window: 64);
        stream.Add(new Item(new MessageId(A, 2), [], new byte[10]), hold: true, TimeSpan.Zero);
        var far = long.MaxValue / 2 - 1;

        Assert.Equal(far - 1, stream.Cut(far, TimeSpan.Zero));
        stream.Forget(far);

        Assert.Equal((far, 0), (stream.UpTo, stream.Bytes));
    }

    [Fact]
    public void Messages_after_a_lost_one_are_delivered_after_a_marker_for_it()
    {
        var order = new DeliveryOrder(Ordering.Causal);
        order.Add(new Item(new MessageId(B, 1), [new MessageId(A, 1)], default));
        Assert.Null(order.Next());

        order.Add(new Item(new MessageId(A, 1), [], default) { IsLost = true });

        Assert.True(order.Next() is { IsLost: true, Id.Sequence: 1 });
        Assert.Equal(new MessageId(B, 1), order.Next()!.Id);
        Assert.Equal([new MessageId(B, 1)], order.TakeDependencies(C));      // no member needs to wait for a lost message
    }

    private static Place Place(long epoch, ParticipantId origin, long sequence) => new(new Epoch(epoch), new Item(new MessageId(origin, sequence), [], new byte[10]));
}
