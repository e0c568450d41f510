using System.Buffers.Binary;
using System.IO.Hashing;
using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The kind of an entry, which decides its effect when it is applied.</summary>
internal enum EntryKind : byte
{
    /// <summary>A command for the state machine.</summary>
    Command = 1,

    /// <summary>Opens a session. The session's id is the position of the entry.</summary>
    Register = 2,

    /// <summary>Changes the view. The new view takes effect when the entry is appended.</summary>
    View = 3,

    /// <summary>An operator's request to the whole group, see <see cref="Operations.Operation"/>. Like a command, it belongs to a session.</summary>
    Operation = 4,

    /// <summary>Changes the terms for the entries after it, see <see cref="GroupTerms"/>.</summary>
    Terms = 5,

    /// <summary>With a <see cref="GroupMode"/>: closes the log until the directory has decided on that mode. Without a payload: opens the log after a change that was given up.</summary>
    Change = 6,
}

/// <summary>The content of a new entry, without its position and hash.</summary>
/// <param name="Kind">The kind of the entry.</param>
/// <param name="Session">The client's session; zero unless the entry is a command or an operation.</param>
/// <param name="Sequence">The number of the request within its session, from 1.</param>
/// <param name="Lowest">The lowest number of the session that the client still waits for. Replies with lower numbers are forgotten.</param>
/// <param name="Token">An idempotency token, 0 to 128 bytes.</param>
/// <param name="Payload">The command, or the encoded operation, view, terms or mode.</param>
internal readonly record struct EntryDraft(
    EntryKind Kind,
    LogPosition Session,
    long Sequence,
    long Lowest,
    ReadOnlyMemory<byte> Token,
    ReadOnlyMemory<byte> Payload)
{
    /// <summary>See <see cref="LogEntry.WallTime"/>.</summary>
    public long WallTime { get; init; }

    /// <summary>See <see cref="LogEntry.Record"/>.</summary>
    public ReadOnlyMemory<byte> Record { get; init; }

    /// <summary>See <see cref="LogEntry.Trace"/>.</summary>
    public StoredTrace Trace { get; init; }
}

/// <summary>One entry of the replicated log. It is a view over its frame, and the frame is the same in memory, on the wire and in the store.</summary>
/// <remarks>
/// Frame, little-endian:
/// <code>
///  0  u128  hash = XxHash128(hash of the previous entry, bytes 16 to the end)
/// 16  i64   epoch
/// 24  i64   index
/// 32  i64   log time, milliseconds since 1970
/// 40  i64   session epoch
/// 48  i64   session index
/// 56  i64   sequence
/// 64  i64   lowest
/// 72  u8    kind, plus 32 with a trace, plus 64 with a record, plus 128 with a wall time
/// 73  u8    token length
/// 74        token and payload; then, if present, the record and its length as i32, the trace, and the wall time as i64
/// </code>
/// The hash covers the whole log up to the entry: if two logs have the same hash at an index, they are the same up to it. It guards against damage
/// and mistakes, not against an adversary.
/// </remarks>
internal readonly struct LogEntry
{
    public const int HeaderBytes = 74;
    public const int MaxTokenBytes = 128;

    /// <summary>Only an entry with a <see cref="Record"/> can be larger than a message.</summary>
    public const int MaxBytes = CallRecorder.MaxChangeBytes + (1 << 20);

    private const int HashBytes = 16;
    private const byte HasTrace = 32;
    private const byte HasRecord = 64;
    private const byte HasWallTime = 128;
    private readonly ReadOnlyMemory<byte> _frame;

    private LogEntry(ReadOnlyMemory<byte> frame) => _frame = frame;

    public ReadOnlyMemory<byte> Frame => _frame;

    public int Bytes => _frame.Length;

    public UInt128 Hash => BinaryPrimitives.ReadUInt128LittleEndian(_frame.Span);

    public Epoch Epoch => new(Int64(16));

    public long Index => Int64(24);

    public LogPosition Position => new(Epoch, Index);

    public long Timestamp => Int64(32);

    public LogPosition Session => new(new Epoch(Int64(40)), Int64(48));

    public long Sequence => Int64(56);

    public long Lowest => Int64(64);

    public EntryKind Kind => (EntryKind)(_frame.Span[72] & ~(HasTrace | HasRecord | HasWallTime));

    public ReadOnlyMemory<byte> Token => _frame.Slice(HeaderBytes, TokenLength);

    public ReadOnlyMemory<byte> Payload => _frame[(HeaderBytes + TokenLength)..(RecordEnd - RecordLength)];

    /// <summary>The bytes of a <see cref="CallRecord"/>; empty unless the group runs once.</summary>
    public ReadOnlyMemory<byte> Record => IsRecorded ? _frame[(RecordEnd - RecordLength)..RecordEnd] : default;

    /// <summary>See <see cref="ApplyContext.WallTime"/>.</summary>
    public long WallTime => WallTimeBytes == 0 ? 0 : Int64(Bytes - sizeof(long));

    /// <summary>The trace of the request. It is in the entry, because each replica stores it with the command's messages.</summary>
    public StoredTrace Trace
    {
        get
        {
            var reader = new ByteReader(_frame.Slice(Bytes - WallTimeBytes - TraceBytes, TraceBytes));
            return StoredTrace.Read(ref reader);
        }
    }

    public bool ClosesLog => Kind is EntryKind.Change && !Payload.IsEmpty;

    private int TokenLength => _frame.Span[73];

    private bool IsRecorded => (_frame.Span[72] & HasRecord) != 0;

    private int RecordEnd => Bytes - WallTimeBytes - TraceBytes - (IsRecorded ? sizeof(int) : 0);

    private int RecordLength => IsRecorded ? BinaryPrimitives.ReadInt32LittleEndian(_frame.Span[RecordEnd..]) : 0;

    private int TraceBytes => (_frame.Span[72] & HasTrace) != 0 ? StoredTrace.Bytes : 0;

    private int WallTimeBytes => _frame.Span[72] >= HasWallTime ? sizeof(long) : 0;

    /// <summary>The bytes of an entry with this content.</summary>
    public static int SizeOf(in EntryDraft draft) =>
        HeaderBytes + draft.Token.Length + draft.Payload.Length + (draft.WallTime > 0 ? sizeof(long) : 0)
        + (draft.Record.IsEmpty ? 0 : draft.Record.Length + sizeof(int)) + (draft.Trace.IsEmpty ? 0 : StoredTrace.Bytes);

    /// <summary>Builds the entry that follows an entry with <paramref name="previousHash"/>.</summary>
    public static LogEntry Create(LogPosition position, UInt128 previousHash, long timestamp, in EntryDraft draft) =>
        Create(position, previousHash, timestamp, draft, new byte[SizeOf(draft)]);

    /// <summary>Builds the entry in <paramref name="frame"/>, which has the right size.</summary>
    public static LogEntry Create(LogPosition position, UInt128 previousHash, long timestamp, in EntryDraft draft, Memory<byte> frame)
    {
        var span = frame.Span;
        BinaryPrimitives.WriteInt64LittleEndian(span[16..], position.Epoch.Value);
        BinaryPrimitives.WriteInt64LittleEndian(span[24..], position.Index);
        BinaryPrimitives.WriteInt64LittleEndian(span[32..], timestamp);
        BinaryPrimitives.WriteInt64LittleEndian(span[40..], draft.Session.Epoch.Value);
        BinaryPrimitives.WriteInt64LittleEndian(span[48..], draft.Session.Index);
        BinaryPrimitives.WriteInt64LittleEndian(span[56..], draft.Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(span[64..], draft.Lowest);
        span[72] = (byte)draft.Kind;
        if (draft.WallTime > 0)
        {
            span[72] |= HasWallTime;
            BinaryPrimitives.WriteInt64LittleEndian(span[^sizeof(long)..], draft.WallTime);
        }

        if (!draft.Trace.IsEmpty)
        {
            span[72] |= HasTrace;
            draft.Trace.CopyTo(span[^(StoredTrace.Bytes + (draft.WallTime > 0 ? sizeof(long) : 0))..]);
        }

        if (!draft.Record.IsEmpty)
        {
            span[72] |= HasRecord;
            var record = span[(HeaderBytes + draft.Token.Length + draft.Payload.Length)..];
            draft.Record.Span.CopyTo(record);
            BinaryPrimitives.WriteInt32LittleEndian(record[draft.Record.Length..], draft.Record.Length);
        }

        span[73] = checked((byte)draft.Token.Length);
        draft.Token.Span.CopyTo(span[HeaderBytes..]);
        draft.Payload.Span.CopyTo(span[(HeaderBytes + draft.Token.Length)..]);
        BinaryPrimitives.WriteUInt128LittleEndian(span, HashAfter(previousHash, span[HashBytes..]));
        return new LogEntry(frame);
    }

    /// <summary>Reads a frame from the wire or the store. The hash is not checked here.</summary>
    /// <exception cref="MalformedException">The frame is too short, or its fields are impossible.</exception>
    public static LogEntry FromFrame(ReadOnlyMemory<byte> frame)
    {
        if (frame.Length < HeaderBytes)
            throw new MalformedException($"a log entry of {frame.Length} bytes is shorter than its header of {HeaderBytes}");
        var entry = new LogEntry(frame);
        var room = entry.RecordEnd - HeaderBytes - entry.TokenLength;
        if (entry.TokenLength > MaxTokenBytes || room < 0)
            throw new MalformedException($"a log entry has a token of {entry.TokenLength} bytes; at most {MaxTokenBytes} within its frame are allowed");
        if (entry.Kind is < EntryKind.Command or > EntryKind.Change)
            throw new MalformedException($"a log entry is of the unknown kind {(byte)entry.Kind}");
        if ((uint)entry.RecordLength > room)
            throw new MalformedException($"a log entry has a record of {entry.RecordLength} bytes where {room} are left");
        if (entry.Index < 1 || entry.Epoch.Value < 1)
            throw new MalformedException($"a log entry claims position {entry.Position}");
        return entry;
    }

    /// <summary>True when this entry is undamaged and follows an entry with <paramref name="previousHash"/>.</summary>
    public bool Follows(UInt128 previousHash) => HashAfter(previousHash, _frame.Span[HashBytes..]) == Hash;

    public override string ToString() => $"{Kind} {Position}";

    private static UInt128 HashAfter(UInt128 previousHash, ReadOnlySpan<byte> body)
    {
        // The seed is the previous hash, folded to 64 bits. This takes one pass over the body and no copy.
        var seed = (long)((ulong)previousHash ^ (ulong)(previousHash >> 64));
        return XxHash128.HashToUInt128(body, seed);
    }

    private long Int64(int offset) => BinaryPrimitives.ReadInt64LittleEndian(_frame.Span[offset..]);
}
