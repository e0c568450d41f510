using Actors.Membership;
using Actors.Wire;

namespace Actors.Broadcast;

/// <summary>The byte layout of every broadcast message: one letter that names the message, then its fields in the order of their record.</summary>
/// <remarks>
/// Numbers are little-endian, as in replication messages. Every length and count is checked against the bytes at hand before anything is allocated. Nothing is polymorphic.
/// The codec refuses a message whose fields are out of range, so a participant never sees a sequence number that is not positive.
/// </remarks>
internal static class BroadcastCodec
{
    private const int SmallestParticipant = 4 + 8;
    private const int SmallestId = SmallestParticipant + 8;
    private const int SmallestItem = SmallestId + 4 + 4;

    public static string Manifest(BroadcastMessage message) => message switch
    {
        Hello => "h",
        Present => "e",
        Data => "D",
        Received => "r",
        Digest => "g",
        Pull => "p",
        Cut => "c",
        Lacking => "l",
        AskState => "q",
        StatePart => "s",
        Submit => "S",
        Ordered => "O",
        Resume => "R",
        OrderAck => "a",
        Propose => "V",
        Promised => "v",
        LinkOffer => "k",
        Authenticated => "A",
        Echo => "E",
        Ready => "Y",
        Repeat => "t",
        JoinOverlay => "j",
        ForwardJoin => "J",
        Neighbor => "n",
        Disconnect => "d",
        Shuffle => "U",
        ShuffleReply => "u",
        Gossip => "G",
        IHave => "i",
        Graft => "f",
        Prune => "P",
        _ => throw new ArgumentException($"no codec for {message.GetType().Name}"),
    };

    public static byte[] Encode(BroadcastMessage message)
    {
        var w = new ByteWriter();
        Write(w, message);
        return w.ToArray();
    }

    public static void Write(ByteWriter w, BroadcastMessage message)
    {
        w.Text(message.Group.Value);
        Write(w, message.From);
        w.Int64(message.InView);
        if (message is OrderMessage order)
            w.Int64(order.Epoch.Value);
        switch (message)
        {
            case Hello m:
                w.Bool(m.Asks);
                w.Bool(m.View is not null);
                if (m.View is not null)
                    Write(w, m.View);
                Write(w, m.Founders, Write);
                Write(w, m.Last);
                break;
            case Present m:
                w.Bool(m.HasAll);
                w.Bool(m.Asks);
                Write(w, m.Extents, Write);
                Write(w, m.BehindGaps, Write);
                break;
            case Data m:
                w.Bool(m.Again);
                Write(w, m.Items, Write);
                break;
            case Received m:
                Write(w, m.Ids, Write);
                break;
            case Digest m:
                w.Bool(m.Asks);
                Write(w, m.Extents, Write);
                break;
            case Pull m:
                Write(w, m.Origin);
                Write(w, m.Sequences, static (w, sequence) => w.Int64(sequence));
                break;
            case Cut m:
                w.Int64(m.Forgotten);
                Write(w, m.Extents, Write);
                break;
            case Lacking m:
                Write(w, m.Origin);
                Write(w, m.Sequences, static (w, sequence) => w.Int64(sequence));
                Write(w, m.Lives, Write);
                break;
            case AskState m:
                w.Int64(m.Transfer);
                w.Int32(m.Offset);
                WriteOptional(w, m.MaxOrderBytes);
                break;
            case StatePart m:
                w.Int64(m.Transfer);
                Write(w, m.At);
                Write(w, m.Delivered, Write);
                w.Int32(m.Total);
                w.Int32(m.Offset);
                w.Block(m.Bytes.Span);
                WriteOptional(w, m.OrderBytes);
                break;
            case Submit m:
                Write(w, m.Items, Write);
                break;
            case Ordered m:
                Write(w, m.Previous);
                w.Int64(m.Committed);
                w.Int64(m.Forgotten);
                Write(w, m.Places, Write);
                break;
            case Resume m:
                Write(w, m.At);
                Write(w, m.Extents, Write);
                break;
            case OrderAck m:
                w.Bool(m.Matches);
                w.Int64(m.UpTo);
                w.Int64(m.Delivered);
                break;
            case Propose m:
                Write(w, m.Last);
                break;
            case Promised m:
                w.Bool(m.Granted);
                break;
            case LinkOffer m:
                w.Bool(m.Asks);
                w.Block(m.PublicKey.Span);
                w.Block(m.Signature.Span);
                break;
            case Authenticated m:
                w.Block(m.Content.Span);
                w.Block(m.Tag.Span);
                break;
            case VoteMessage m:
                Write(w, m.Votes, Write);
                break;
            case Repeat m:
                Write(w, m.Origin);
                w.Int64(m.After);
                break;
            case ForwardJoin m:
                Write(w, m.Node);
                w.Byte(m.Steps);
                break;
            case Neighbor m:
                w.Bool(m.Asks);
                w.Bool(m.Urgent);
                break;
            case Shuffle m:
                Write(w, m.Origin);
                w.Byte(m.Steps);
                Write(w, m.Nodes, Write);
                break;
            case ShuffleReply m:
                Write(w, m.Nodes, Write);
                break;
            case Gossip m:
                Write(w, m.First);
                w.Byte(m.Depth);
                w.Bool(m.Skips);
                w.Bool(m.More);
                Write(w, m.Payloads, static (w, payload) => w.Block(payload.Span));
                break;
            case IHave m:
                w.Bool(m.Asks);
                Write(w, m.Announcements, Write);
                break;
            case Graft m:
                Write(w, m.Origin);
                w.Int64(m.After);
                break;
            case Prune m:
                Write(w, m.Origin);
                break;
        }
    }

    /// <exception cref="MalformedException">The bytes are not a message.</exception>
    public static BroadcastMessage Decode(string manifest, ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var group = new GroupId(Name(ref r));
        var from = Participant(ref r);
        var inView = NotNegative(ref r);
        var message = Decode(manifest, group, from, ref r);
        return inView == 0 ? message : message with { InView = inView };
    }

    private static BroadcastMessage Decode(string manifest, GroupId group, ParticipantId from, ref ByteReader r)
    {
        switch (manifest)
        {
            case "h": return new Hello(group, from, r.Bool(), r.Bool() ? View(ref r) : null, Participants(ref r), Position(ref r));
            case "e": return new Present(group, from, r.Bool(), r.Bool(), Extents(ref r), Ids(ref r));
            case "D": return new Data(group, from, r.Bool(), Items(ref r));
            case "r": return new Received(group, from, Ids(ref r));
            case "g": return new Digest(group, from, r.Bool(), Extents(ref r));
            case "p": return new Pull(group, from, Participant(ref r), Sequences(ref r));
            case "q": return new AskState(group, from, r.Int64(), Offset(ref r), Optional(ref r));
            case "s": return new StatePart(group, from, r.Int64(), Position(ref r), Extents(ref r), r.Int32(), Offset(ref r), r.Block(), Optional(ref r));
            case "l": return new Lacking(group, from, Participant(ref r), Sequences(ref r), Participants(ref r));
            case "c": return new Cut(group, from, SequenceOrNone(ref r), Extents(ref r));
            case "k": return new LinkOffer(group, from, r.Bool(), r.Block(), r.Block());
            case "A": return new Authenticated(group, from, r.Block(), r.Block());
            case "E": return new Echo(group, from, Votes(ref r));
            case "Y": return new Ready(group, from, Votes(ref r));
            case "t": return new Repeat(group, from, Participant(ref r), SequenceOrNone(ref r));
            case "j": return new JoinOverlay(group, from);
            case "J": return new ForwardJoin(group, from, Node(ref r), r.Byte());
            case "n": return new Neighbor(group, from, r.Bool(), r.Bool());
            case "d": return new Disconnect(group, from);
            case "U": return new Shuffle(group, from, Node(ref r), r.Byte(), Nodes(ref r));
            case "u": return new ShuffleReply(group, from, Nodes(ref r));
            case "G": return new Gossip(group, from, Id(ref r), r.Byte(), r.Bool(), r.Bool(), ByteReader.Array(ref r, 4, (ref ByteReader r) => r.Block()));
            case "i": return new IHave(group, from, r.Bool(), ByteReader.Array(ref r, SmallestId + 1, (ref ByteReader r) => new Announcement(Id(ref r), r.Byte())));
            case "f": return new Graft(group, from, Participant(ref r), SequenceOrNone(ref r));
            case "P": return new Prune(group, from, Participant(ref r));
        }

        var epoch = new Epoch(NotNegative(ref r));
        return manifest switch
        {
            "S" => new Submit(group, from, epoch, Items(ref r)),
            "O" => new Ordered(group, from, epoch, Position(ref r), NotNegative(ref r), NotNegative(ref r), Places(ref r)),
            "R" => new Resume(group, from, epoch, Position(ref r), Extents(ref r)),
            "a" => new OrderAck(group, from, epoch, r.Bool(), NotNegative(ref r), NotNegative(ref r)),
            "V" => new Propose(group, from, epoch, Position(ref r)),
            "v" => new Promised(group, from, epoch, r.Bool()),
            _ => throw new MalformedException($"'{manifest}' names no broadcast message"),
        };
    }

    /// <summary>A view as a register holds it.</summary>
    public static byte[] Encode(GroupView view)
    {
        var w = new ByteWriter();
        Write(w, view);
        WriteOptional(w, view.Goal);
        return w.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not a view.</exception>
    public static GroupView DecodeView(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return View(ref r) with { Goal = Optional(ref r) };
    }

    /// <summary>The order that follows a state.</summary>
    public static byte[] Encode(KeptOrder order)
    {
        var w = new ByteWriter();
        w.Int64(order.Epoch.Value);
        Write(w, order.Base);
        Write(w, order.OrderedAtBase, Write);
        Write(w, order.Places, Write);
        return w.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not an order.</exception>
    public static KeptOrder DecodeOrder(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return new KeptOrder(new Epoch(NotNegative(ref r)), Position(ref r), Extents(ref r), Places(ref r));
    }

    /// <summary>A last field that the first release does not know. That release ignores it.</summary>
    private static void WriteOptional(ByteWriter w, int length)
    {
        if (length > 0)
            w.Int32(length);
    }

    private static void Write<T>(ByteWriter w, IReadOnlyList<T> list, Action<ByteWriter, T> write)
    {
        w.Int32(list.Count);
        foreach (var item in list)
            write(w, item);
    }

    private static void Write(ByteWriter w, NodeId node) => w.Text(node.Value);

    private static void Write(ByteWriter w, ParticipantId id)
    {
        w.Text(id.Node.Value);
        w.Int64(id.Incarnation);
    }

    private static void Write(ByteWriter w, GroupView view)
    {
        w.Int64(view.Number);
        Write(w, view.Members, Write);
        w.Int32(view.Whole);
        w.Int32(view.Gone);
        w.Bool(view.IsFounding);
        Write(w, view.After);
    }

    private static void Write(ByteWriter w, LogPosition position)
    {
        w.Int64(position.Epoch.Value);
        w.Int64(position.Index);
    }

    private static void Write(ByteWriter w, MessageId id)
    {
        Write(w, id.Origin);
        w.Int64(id.Sequence);
    }

    private static void Write(ByteWriter w, Item item)
    {
        Write(w, item.Id);
        Write(w, item.After, Write);
        w.Block(item.Payload.Span);
    }

    private static void Write(ByteWriter w, Place place)
    {
        w.Int64(place.Epoch.Value);
        w.Bool(place.Item is not null);
        if (place.Item is not null)
            Write(w, place.Item);
    }

    private static void Write(ByteWriter w, Extent extent)
    {
        Write(w, extent.Origin);
        w.Int64(extent.UpTo);
        w.Int64(extent.Top);
    }

    private static void Write(ByteWriter w, BodyVote vote)
    {
        Write(w, vote.Id);
        w.UInt128(vote.Hash.First);
        w.UInt128(vote.Hash.Second);
    }

    private static void Write(ByteWriter w, Announcement announcement)
    {
        Write(w, announcement.Last);
        w.Byte(announcement.Depth);
    }

    private static string Name(ref ByteReader r)
    {
        var name = r.Text();
        return Membership.Name.IsValid(name) ? name : throw new MalformedException("a name has a length or a character that names may not have");
    }

    private static NodeId Node(ref ByteReader r) => new(Name(ref r));

    private static NodeId[] Nodes(ref ByteReader r) => ByteReader.Array(ref r, 4, Node);

    private static ParticipantId Participant(ref ByteReader r) => new(Node(ref r), r.Int64());

    private static MessageId Id(ref ByteReader r) => new(Participant(ref r), Sequence(ref r));

    private static LogPosition Position(ref ByteReader r) => new(new Epoch(NotNegative(ref r)), NotNegative(ref r));

    private static long NotNegative(ref ByteReader r) => r.Int64() is >= 0 and var value ? value : throw new MalformedException("a number is negative");

    private static int Offset(ref ByteReader r) => r.Int32() is >= 0 and var value ? value : throw new MalformedException("an offset is negative");

    private static int Optional(ref ByteReader r) => r.Remaining > 0 ? Offset(ref r) : 0;

    private static long SequenceOrNone(ref ByteReader r) => r.Int64() is >= 0 and < long.MaxValue / 2 and var value ? value : throw new MalformedException("a sequence number is negative");

    private static long Sequence(ref ByteReader r) => r.Int64() is > 0 and < long.MaxValue / 2 and var value ? value : throw new MalformedException("a sequence number is not positive");

    private static Item Item(ref ByteReader r) => new(Id(ref r), Ids(ref r), r.Block());

    private static Item[] Items(ref ByteReader r) => ByteReader.Array(ref r, SmallestItem, Item);

    private static Place[] Places(ref ByteReader r) => ByteReader.Array(ref r, 8 + 1, (ref ByteReader r) => new Place(new Epoch(NotNegative(ref r)), r.Bool() ? Item(ref r) : null));

    private static MessageId[] Ids(ref ByteReader r) => ByteReader.Array(ref r, SmallestId, Id);

    private static Extent[] Extents(ref ByteReader r) => ByteReader.Array(ref r, SmallestParticipant + 16, (ref ByteReader r) => new Extent(Participant(ref r), SequenceOrNone(ref r), SequenceOrNone(ref r)));

    private static BodyVote[] Votes(ref ByteReader r) => ByteReader.Array(ref r, SmallestId + BodyHash.Bytes, (ref ByteReader r) => new BodyVote(Id(ref r), new BodyHash(r.UInt128(), r.UInt128())));

    private static GroupView View(ref ByteReader r) => new(Sequence(ref r), Participants(ref r), Offset(ref r), Offset(ref r), r.Bool()) { After = Position(ref r) };

    private static ParticipantId[] Participants(ref ByteReader r) => ByteReader.Array(ref r, SmallestParticipant, Participant);

    private static long[] Sequences(ref ByteReader r) => ByteReader.Array(ref r, 8, Sequence);
}
