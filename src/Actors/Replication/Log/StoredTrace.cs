using System.Diagnostics;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The trace of a request, as an entry and the messages, timers and effects of its command store it. It may be empty.</summary>
/// <param name="Hops">How many messages, timers and effects lie between the request and this one.</param>
internal readonly record struct StoredTrace(ActivityContext Context, byte Hops = 0)
{
    public const int Bytes = TraceIdBytes + SpanIdBytes + 1;

    /// <summary>A timer that sets itself again must not make an endless trace.</summary>
    public const int MostHops = 32;

    private const int TraceIdBytes = 16;
    private const int SpanIdBytes = 8;

    public bool IsEmpty => !Tracing.IsRecorded(Context);

    /// <summary>The trace for the command that this message, timer or effect causes.</summary>
    public StoredTrace Next() => IsEmpty || Hops + 1 >= MostHops ? default : this with { Hops = (byte)(Hops + 1) };

    /// <summary>Reads the last field of a record, which is missing for an empty trace.</summary>
    public static StoredTrace Read(ref ByteReader r)
    {
        if (r.Remaining == 0)
            return default;
        var trace = ActivityTraceId.CreateFromBytes(r.Raw(TraceIdBytes));
        var span = ActivitySpanId.CreateFromBytes(r.Raw(SpanIdBytes));
        return new StoredTrace(new ActivityContext(trace, span, ActivityTraceFlags.Recorded, isRemote: true), r.Byte());
    }

    public void Write(ByteWriter w)
    {
        if (IsEmpty)
            return;
        CopyTo(w.GetSpan(Bytes));
        w.Advance(Bytes);
    }

    public void CopyTo(Span<byte> bytes)
    {
        Context.TraceId.CopyTo(bytes[..TraceIdBytes]);
        Context.SpanId.CopyTo(bytes.Slice(TraceIdBytes, SpanIdBytes));
        bytes[Bytes - 1] = Hops;
    }
}
