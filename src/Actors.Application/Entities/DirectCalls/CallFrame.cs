using System.Text;
using Actors.Wire;

namespace Actors.Calls;

/// <summary>These numbers are on the wire. A node ignores a frame of a kind that it does not know.</summary>
internal enum FrameKind
{
    Request = 1,
    Reply = 2,
    Refusal = 3,

    /// <summary>Its answer shows that each earlier request is in its region's mailbox, or never will be.</summary>
    Barrier = 4,
    BarrierPassed = 5,

    /// <summary>It is answered on the same connection.</summary>
    Ping = 6,

    /// <summary>This and the next kinds are between a client and its gateway. The payload is a <c>GatewayOffer</c>.</summary>
    Offer = 7,

    /// <summary>Its empty reply shows that the entity has the message.</summary>
    Tell = 8,

    /// <summary>The manifest names the projection.</summary>
    AwaitProjection = 9,

    /// <summary>The region names the topic.</summary>
    Publish = 10,

    /// <summary>Asks for the messages of a topic after the cursor in the sequence.</summary>
    Fetch = 11,

    /// <summary>The client no longer waits for a call.</summary>
    Cancel = 12,

    /// <summary>The region is the signature of an index, and the payload an <c>IndexRead</c>.</summary>
    Query = 13,

    /// <summary>As a query. Its empty reply comes when the hash of the page differs from the sequence, or after some seconds.</summary>
    Watch = 14,
}

/// <summary>One message of the direct calls, in numbered fields.</summary>
internal sealed class CallFrame
{
    /// <summary>All tags, lengths and numbers together.</summary>
    private const int NumberBytes = 90;

    private enum Field
    {
        Kind = 1,
        Sequence = 2,
        Call = 3,
        Region = 4,
        RegionUid = 5,
        Entity = 6,
        Serializer = 7,
        Manifest = 8,
        Payload = 9,
        Sender = 10,
        IsForwarded = 11,
        TraceParent = 12,
        Reason = 13,
        IsOverload = 14,
        NodeUid = 15,
        Timeout = 16,
        ShardCount = 17,
        Credit = 18,
    }

    public FrameKind Kind { get; set; }

    /// <summary>Grows with each request and barrier of a process. The receiver refuses a request that a later one has overtaken.</summary>
    public long Sequence { get; set; }

    /// <summary>The number in the table of calls; 0 for a message with another sender.</summary>
    public long Call { get; set; }

    /// <summary>The name of the region that gets the request.</summary>
    public string Region { get; set; } = "";

    public long RegionUid { get; set; }

    public string Entity { get; set; } = "";

    public int Serializer { get; set; }

    public string Manifest { get; set; } = "";

    public ReadOnlyMemory<byte> Payload { get; set; }

    /// <summary>Without a call, the path of the sender. With one, the address of the caller's node, unless that sends the frame.</summary>
    public string Sender { get; set; } = "";

    /// <summary>True when an entity has had the request, and has forwarded it.</summary>
    public bool IsForwarded { get; set; }

    public string TraceParent { get; set; } = "";

    /// <summary>Of a refusal.</summary>
    public string Reason { get; set; } = "";

    public bool IsOverload { get; set; }

    /// <summary>Of the process that sends a greeting or a detour.</summary>
    public long NodeUid { get; set; }

    /// <summary>How many milliseconds the caller still waits.</summary>
    public long Timeout { get; set; }

    /// <summary>In a gateway's answer: the number of shards if the entity's shard runs on that node, and otherwise 0.</summary>
    public int ShardCount { get; set; }

    /// <summary>In an answer: see <see cref="Flow.NodeCredit"/>.</summary>
    public long Credit { get; set; }

    /// <summary>It is not on the wire. See <see cref="Flow.ReplySizes"/>.</summary>
    public int ReplySlot { get; set; }

    /// <summary>True for a call that waits on purpose, until there is news.</summary>
    public bool IsLongPoll => Kind is FrameKind.Fetch or FrameKind.Watch;

    /// <summary>The size of a reply; null for a refusal.</summary>
    public int? ReplyBytes => Kind is FrameKind.Reply ? Payload.Length : null;

    /// <summary>A request or a reply has at most so many bytes.</summary>
    public int MaxLength => NumberBytes + Payload.Length + Region.Length + Sender.Length + TraceParent.Length
        + Encoding.UTF8.GetByteCount(Entity) + Encoding.UTF8.GetByteCount(Manifest);

    /// <summary>The payload is not copied, so the bytes must not change later.</summary>
    /// <exception cref="MalformedException">The bytes are no whole fields.</exception>
    public static CallFrame Read(ReadOnlyMemory<byte> bytes)
    {
        var frame = new CallFrame();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Kind: frame.Kind = (FrameKind)field.Int64(); break;
                case Field.Sequence: frame.Sequence = field.Int64(); break;
                case Field.Call: frame.Call = field.Int64(); break;
                case Field.Region: frame.Region = field.Text(); break;
                case Field.RegionUid: frame.RegionUid = field.Int64(); break;
                case Field.Entity: frame.Entity = field.Text(); break;
                case Field.Serializer: frame.Serializer = (int)field.Int64(); break;
                case Field.Manifest: frame.Manifest = field.Text(); break;
                case Field.Payload: frame.Payload = field.Bytes(); break;
                case Field.Sender: frame.Sender = field.Text(); break;
                case Field.IsForwarded: frame.IsForwarded = field.Bool(); break;
                case Field.TraceParent: frame.TraceParent = field.Text(); break;
                case Field.Reason: frame.Reason = field.Text(); break;
                case Field.IsOverload: frame.IsOverload = field.Bool(); break;
                case Field.Timeout: frame.Timeout = field.Int64(); break;
                case Field.ShardCount: frame.ShardCount = (int)field.Int64(); break;
                case Field.Credit: frame.Credit = field.Int64(); break;
                case Field.NodeUid: frame.NodeUid = field.Int64(); break;
            }
        }

        return frame;
    }

    public void SetTimeLeft(TimeSpan left) => Timeout = (long)Math.Clamp(Math.Ceiling(left.TotalMilliseconds), 1, int.MaxValue);

    public ByteWriter Encode()
    {
        var bytes = new ByteWriter(MaxLength);
        var fields = new FieldWriter(bytes);
        Write(fields, Field.Kind, (long)Kind);
        Write(fields, Field.Sequence, Sequence);
        Write(fields, Field.Call, Call);
        Write(fields, Field.Region, Region);
        Write(fields, Field.RegionUid, RegionUid);
        Write(fields, Field.Entity, Entity);
        Write(fields, Field.Serializer, Serializer);
        Write(fields, Field.Manifest, Manifest);
        fields.Bytes((int)Field.Payload, Payload.Span);
        Write(fields, Field.Sender, Sender);
        Write(fields, Field.IsForwarded, IsForwarded ? 1 : 0);
        Write(fields, Field.TraceParent, TraceParent);
        Write(fields, Field.Reason, Reason);
        Write(fields, Field.IsOverload, IsOverload ? 1 : 0);
        Write(fields, Field.NodeUid, NodeUid);
        Write(fields, Field.Timeout, Timeout);
        Write(fields, Field.ShardCount, ShardCount);
        Write(fields, Field.Credit, Credit);
        return bytes;
    }

    private static void Write(FieldWriter fields, Field field, long value)
    {
        if (value != 0)
            fields.Int64((int)field, value);
    }

    private static void Write(FieldWriter fields, Field field, string value)
    {
        if (value.Length > 0)
            fields.Text((int)field, value);
    }
}
