using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The layout of the messages that carry no epoch: those of clients, watches, operators and nodes.</summary>
internal static partial class ReplicationCodec
{
    private const int SmallestRequest = 1 + 8 + 4 + 4;
    private const int SmallestChange = 8 + 4 + 4;
    private const int SmallestReply = 1 + 8 + 16 + 8 + 1 + 8 + 4 + 4;

    private static void WriteWithoutEpoch(ByteWriter w, ReplicationMessage message)
    {
        switch (message)
        {
            case NodeBeat m:
                w.Text(m.From.Value);
                w.Int64(m.Run);
                break;
            case AskClock m:
                WriteClockQuestion(w, m.From, m.Run, m.Asked);
                break;
            case ClockReport m:
                WriteClockQuestion(w, m.From, m.Run, m.Asked);
                w.Int64(m.Wall);
                break;
            case Probe m:
                w.Text(m.Cluster);
                w.Text(m.Node.Value);
                w.UInt128(m.Incarnation.Value);
                w.Int64(m.Round);
                break;
            case Probed m:
                w.Text(m.Cluster);
                w.Text(m.Node.Value);
                w.UInt128(m.Incarnation.Value);
                w.Int64(m.Round);
                w.Block(m.Genesis.Span);
                Fields.WritePosition(w, m.Past);
                break;
            case Join m:
                w.Text(m.Cluster);
                w.Text(m.Node.Value);
                w.UInt128(m.Incarnation.Value);
                break;
            case Requests m:
                w.Text(m.ReplyTo);
                w.Int64(m.Number);
                Fields.WritePosition(w, m.Session);
                w.Int64(m.Lowest);
                w.Int32(m.Items.Count);
                foreach (var item in m.Items)
                {
                    w.Byte((byte)item.Kind);
                    w.Int64(item.Sequence);
                    w.Block(item.Token.Span);
                    w.Block(item.Payload.Span);
                }

                Tracing.Write(w, m.Traces);
                w.Int64(m.Run);
                break;
            case Replies m:
                w.Text(m.From.Value);
                w.Int64(m.Number);
                w.Int32(m.Items.Count);
                foreach (var item in m.Items)
                {
                    w.Byte((byte)item.Kind);
                    w.Int64(item.Sequence);
                    Fields.WritePosition(w, item.Session);
                    w.Int64(item.AgeMs);
                    item.Result.Write(w);
                }

                w.Bool(m.ReadsHere);
                w.Bool(m.IsLossy);
                w.Int64(m.Run);
                Fields.WriteNodes(w, m.Readers);
                if (m.SyncsSlowly)
                    w.Bool(true);
                break;
            case FetchAnswer m:
                w.Text(m.ReplyTo);
                w.Text(m.Holder.Value);
                w.UInt128(m.Id);
                w.Int32(m.Offset);
                break;
            case AnswerPart m:
                w.UInt128(m.Id);
                w.Int32(m.Offset);
                w.Block(m.Bytes.Span);
                break;
            case Redirect m:
                w.Text(m.From.Value);
                w.Text(m.Primary.Value);
                w.Int64(m.Number);
                w.Bool(m.NoQuorum);
                w.Int64(m.Run);
                break;
            case StatusRequest m:
                w.Text(m.ReplyTo);
                w.Int64(m.Number);
                break;
            case StatusReply m:
                w.Int64(m.Number);
                StatusCodec.Write(w, m.Status);
                break;
            case HandOverRequest m:
                w.Text(m.ReplyTo);
                w.Int64(m.Number);
                w.Text(m.Target.Value);
                if (!m.Leaving.IsNone)
                    Fields.WriteId(w, m.Leaving);
                break;
            case MembersRequest m:
                w.Text(m.ReplyTo);
                w.Int64(m.Number);
                w.Text(m.Node.Value);
                w.Bool(m.Join);
                break;
            case ModeRequest m:
                w.Text(m.ReplyTo);
                w.Int64(m.Number);
                m.Change.Write(w);
                break;
            case LossRequest m:
                w.Text(m.ReplyTo);
                w.Int64(m.Number);
                Fields.WritePosition(w, m.Last);
                break;
            case ModeChanged m:
                m.Change.Write(w);
                break;
            case OperatorReply m:
                w.Int64(m.Number);
                w.Text(m.Refusal);
                break;
            case AskChanges m:
                w.Text(m.ReplyTo);
                w.Int64(m.Number);
                w.Block(m.Prefix.Span);
                Cursor(w, m.Seen);
                break;
            case Changes m:
                w.Int64(m.Number);
                w.Int64(m.CompleteAfter);
                Cursor(w, m.Seen);
                w.Int32(m.Items.Count);
                foreach (var change in m.Items)
                {
                    w.Int64(change.Index);
                    w.Block(change.Key.Span);
                    w.Block(change.Payload.Span);
                }

                w.Bool(m.IsElsewhere);
                Cursor(w, m.From);
                w.Bool(m.IsLast);
                break;
            default:
                throw NoCodec(message);
        }
    }

    private static void WriteClockQuestion(ByteWriter w, NodeId from, long run, Backlog.ClockReading asked)
    {
        w.Text(from.Value);
        w.Int64(run);
        w.Int64(asked.Elapsed.Ticks);
        w.Int64(asked.Wall);
    }

    private static ReplicationMessage ReadWithoutEpoch(string manifest, GroupId group, ref ByteReader r) => manifest switch
    {
        "P" => new Probe(group, r.Text(), Fields.ReadNode(ref r), new Incarnation(r.UInt128()), r.Int64()),
        "p" => new Probed(group, r.Text(), Fields.ReadNode(ref r), new Incarnation(r.UInt128()), r.Int64(), r.Block()) { Past = CheckedPosition(ref r) },
        "J" => new Join(group, r.Text(), Fields.ReadNode(ref r), new Incarnation(r.UInt128())),
        "b" => new NodeBeat(group, Fields.ReadNode(ref r), r.Int64()),
        "Z" => new AskClock(group, Fields.ReadNode(ref r), r.Int64(), new(new TimeSpan(r.Int64()), r.Int64())),
        "z" => new ClockReport(group, Fields.ReadNode(ref r), r.Int64(), new(new TimeSpan(r.Int64()), r.Int64()), r.Int64()),
        "R" => ReadRequests(ref r, group),
        "r" => ReadReplies(ref r, group),
        "H" => new FetchAnswer(group, r.Text(), Fields.ReadNode(ref r), r.UInt128(), r.Int32()),
        "h" => new AnswerPart(group, r.UInt128(), r.Int32(), r.Block()),
        "d" => new Redirect(group, Fields.ReadNode(ref r), Fields.ReadNode(ref r), r.Int64(), r.Bool()) { Run = ReadRun(ref r) },
        "Q" => new StatusRequest(group, r.Text(), r.Int64()),
        "q" => new StatusReply(group, r.Int64(), StatusCodec.Read(ref r, group)),
        "T" => new HandOverRequest(group, r.Text(), r.Int64(), Fields.ReadNode(ref r))
        {
            Leaving = r.Remaining >= Fields.SmallestId ? Fields.ReadId(ref r) : default,
        },
        "M" => new MembersRequest(group, r.Text(), r.Int64(), Fields.ReadNode(ref r), r.Bool()),
        "Y" => new ModeRequest(group, r.Text(), r.Int64(), ModeChange.Read(ref r)),
        "L" => new LossRequest(group, r.Text(), r.Int64(), CheckedPosition(ref r)),
        "y" => new ModeChanged(group, ModeRecord.Read(ref r)),
        "u" => new OperatorReply(group, r.Int64(), r.Text()),
        "G" => new AskChanges(group, r.Text(), r.Int64(), r.Block(), EventCursor(ref r)),
        "g" => new Changes(group, r.Int64(), r.Int64(), EventCursor(ref r), ByteReader.Array(ref r, SmallestChange, (ref ByteReader r) => new GroupEvent(r.Int64(), r.Block(), r.Block()))) { IsElsewhere = r.Bool(), From = EventCursor(ref r), IsLast = r.Bool() },
        _ => throw new MalformedException($"the message letter '{(manifest.Length <= 8 ? manifest : "...")}' is unknown"),
    };

    private static Requests ReadRequests(ref ByteReader r, GroupId group)
    {
        var replyTo = r.Text();
        var number = r.Int64();
        var session = CheckedPosition(ref r);
        var lowest = r.Int64();
        return new Requests(group, replyTo, number, session, lowest, ByteReader.Array(ref r, SmallestRequest, ReadRequest)) { Traces = Tracing.Read(ref r), Run = ReadRun(ref r) };
    }

    private static Request ReadRequest(ref ByteReader r)
    {
        var kind = Kind(ref r);
        var sequence = r.Int64();
        var token = r.Block();
        if (token.Length > LogEntry.MaxTokenBytes)
            throw new MalformedException($"a token of {token.Length} bytes is over the limit of {LogEntry.MaxTokenBytes}");
        return new Request(kind, sequence, token, r.Block());
    }

    private static Replies ReadReplies(ref ByteReader r, GroupId group)
    {
        var from = Fields.ReadNode(ref r);
        var number = r.Int64();
        var items = ByteReader.Array(ref r, SmallestReply, (ref ByteReader r) => new Reply(Kind(ref r), r.Int64(), CheckedPosition(ref r), r.Int64(), Applied.Read(ref r)));
        return new Replies(group, from, number, items)
        {
            ReadsHere = r.Bool(),
            IsLossy = r.Bool(),
            Run = ReadRun(ref r),
            Readers = r.Remaining > 0 ? Fields.ReadNodes(ref r) : [],
            SyncsSlowly = r.Remaining > 0 && r.Bool(),
        };
    }

    private static long ReadRun(ref ByteReader r)
    {
        var run = r.Int64();
        return run >= 0 ? run : throw new MalformedException($"the run {run} of a node is below 0");
    }

    private static RequestKind Kind(ref ByteReader r)
    {
        var kind = (RequestKind)r.Byte();
        return kind is >= RequestKind.Command and <= RequestKind.Operation ? kind : throw new MalformedException($"the request kind {(byte)kind} is unknown");
    }

    private static void Cursor(ByteWriter w, EventCursor cursor)
    {
        w.Int64(cursor.After);
        w.Int32(cursor.Taken);
    }

    private static EventCursor EventCursor(ref ByteReader r)
    {
        var cursor = new EventCursor(r.Int64(), r.Int32());
        return cursor.After >= -1 && cursor.Taken >= 0 ? cursor : throw new MalformedException($"a place among the changes is {cursor.After} and {cursor.Taken}");
    }
}
