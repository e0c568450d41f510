using System.Text;
using Actors.Broadcast;
using Actors.Membership;
using Actors.Wire;
using CsCheck;

namespace Actors.Tests.BroadcastTests;

/// <summary>The bytes of the messages of broadcast.</summary>
public sealed class BroadcastCodecTests
{
    private static readonly ParticipantId A = new(new NodeId("a"), 1), B = new(new NodeId("b"), 1), C = new(new NodeId("c"), 1);
    private static readonly BroadcastMessage[] Messages = Examples();

    [Fact]
    public void Every_message_is_equal_after_encoding_and_decoding()
    {
        Assert.Equal(typeof(BroadcastMessage).Assembly.GetTypes().Count(type => type.IsSubclassOf(typeof(BroadcastMessage)) && !type.IsAbstract), Messages.DistinctBy(message => message.GetType()).Count());

        foreach (var message in Messages)
        {
            var manifest = BroadcastCodec.Manifest(message);
            var bytes = BroadcastCodec.Encode(message);
            var back = BroadcastCodec.Decode(manifest, bytes);
            Assert.Equal(message.GetType(), back.GetType());
            Assert.Equal(bytes, BroadcastCodec.Encode(back));
            for (var length = 0; length < bytes.Length; length++)
                Assert.Throws<MalformedException>(() => BroadcastCodec.Decode(manifest, bytes.AsMemory(0, length)));
        }
    }

    [Fact]
    public void The_length_of_an_order_follows_the_fields_that_the_first_release_reads()
    {
        var (ask, part) = (Messages.OfType<AskState>().Single(), Messages.OfType<StatePart>().Single());

        var (asks, gives) = (BroadcastCodec.Encode(ask with { MaxOrderBytes = 7 }), BroadcastCodec.Encode(part with { OrderBytes = 5 }));

        Assert.Equal(BroadcastCodec.Encode(ask), asks[..^4]);
        Assert.Equal(BroadcastCodec.Encode(part), gives[..^4]);
        Assert.Equal(7, Assert.IsType<AskState>(BroadcastCodec.Decode("q", asks)).MaxOrderBytes);
        Assert.Equal(5, Assert.IsType<StatePart>(BroadcastCodec.Decode("s", gives)).OrderBytes);
    }

    [Fact]
    public void An_order_is_equal_after_encoding_and_decoding_and_malformed_when_it_is_cut_short()
    {
        var ordered = Messages.OfType<Ordered>().Single();
        var bytes = BroadcastCodec.Encode(new KeptOrder(ordered.Epoch, ordered.Previous, [new Extent(B, 3, 3)], ordered.Places));

        Assert.Equal(bytes, BroadcastCodec.Encode(BroadcastCodec.DecodeOrder(bytes)));
        for (var length = 0; length < bytes.Length; length++)
            Assert.Throws<MalformedException>(() => BroadcastCodec.DecodeOrder(bytes.AsMemory(0, length)));
    }

    [Fact]
    public void Any_bytes_give_a_message_or_are_malformed() => Gen.Byte.Array[0, 100].Sample(bytes =>
    {
        foreach (var manifest in Messages.Select(BroadcastCodec.Manifest).Distinct().Append("?"))
            DecodeOrRefuse(manifest, bytes);
    });

    /// <summary>Random bytes seldom get past the name of the group. These bytes reach every field.</summary>
    [Fact]
    public void A_message_with_one_changed_byte_gives_a_message_or_is_malformed()
    {
        foreach (var message in Messages)
        {
            var bytes = BroadcastCodec.Encode(message);
            for (var at = 0; at < bytes.Length; at++)
            {
                foreach (var value in (byte[])[0x00, 0x7f, 0xff])
                    DecodeOrRefuse(BroadcastCodec.Manifest(message), [.. bytes[..at], value, .. bytes[(at + 1)..]]);
            }
        }
    }

    private static void DecodeOrRefuse(string manifest, byte[] bytes)
    {
        try
        {
            BroadcastCodec.Decode(manifest, bytes);
        }
        catch (MalformedException)
        {
            // Any other exception fails the test.
        }
    }

    private static BroadcastMessage[] Examples()
    {
        var (group, epoch, position) = (new GroupId("g"), new Epoch(3), new LogPosition(new Epoch(2), 7));
        var item = new Item(new MessageId(A, 5), [new MessageId(B, 2), new MessageId(C, 9)], Encoding.UTF8.GetBytes("payload"));
        return
        [
            new Hello(group, A, true, GroupView.Found(2, [A, B]) with { After = position }, [], default), new Hello(group, A, true, null, [A, B], position), new Present(group, A, true, false, [new Extent(B, 3, 5)], [item.Id]) { InView = 3 }, new Data(group, A, true, [item]), new Received(group, A, [item.Id]), new Digest(group, A, true, [new Extent(B, 3, 5)]),
            new Pull(group, A, B, [1, 2]), new Cut(group, A, 3, [new Extent(B, 4, 4)]), new Lacking(group, A, B, [1, 2], [A, C]), new Submit(group, A, epoch, [item]),
            new Ordered(group, A, epoch, position, 6, 5, [new Place(epoch, item), new Place(epoch, null)]), new Resume(group, A, epoch, position, [new Extent(B, 3, 3)]),
            new OrderAck(group, A, epoch, true, 7, 6), new Propose(group, A, epoch, position), new Promised(group, A, epoch, true),
            new AskState(group, A, 2, 100), new StatePart(group, A, 2, position, [new Extent(B, 3, 3)], 300, 100, Encoding.UTF8.GetBytes("state")),
            new LinkOffer(group, A, true, new byte[32], new byte[64]), new Authenticated(group, A, item.Payload, new byte[32]), new Repeat(group, A, B, 4),
            new Echo(group, A, [new BodyVote(item.Id, BodyHash.Of("a"u8))]), new Ready(group, A, [new BodyVote(item.Id, BodyHash.Of("b"u8))]),
            new JoinOverlay(group, A), new ForwardJoin(group, A, B.Node, 3), new Neighbor(group, A, true, false), new Disconnect(group, A), new Shuffle(group, A, B.Node, 2, [C.Node]), new ShuffleReply(group, A, [B.Node]),
            new Gossip(group, A, item.Id, 3, true, false, [item.Payload]), new IHave(group, A, true, [new Announcement(item.Id, 3)]), new Graft(group, A, B, 4), new Prune(group, A, B),
        ];
    }
}
