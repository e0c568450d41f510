using Actors.Membership;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The byte layout of every replication message: one letter that names the message, then its fields in the order of their record.</summary>
/// <remarks>
/// Numbers are little-endian. Texts and blocks begin with a length of four bytes, and lists with a count of four bytes. Every length and count is checked against
/// the bytes at hand before anything is allocated. A later version may append fields, which this one ignores. Nothing is polymorphic:
/// the letter alone decides how a message is read.
/// </remarks>
internal static partial class ReplicationCodec
{
    private const int ReadsCompressedFlag = 1;

    /// <summary>The second byte of a fetch's flags has its number of chunks.</summary>
    private const int ChunksShift = 8;

    /// <summary>The letter of <paramref name="message"/>.</summary>
    public static string Manifest(ReplicationMessage message) => message switch
    {
        Append { Part: null } => "A",
        Append => "I",
        Busy => "B",
        PartsHeld => "i",
        Appended => "a",
        Mismatch => "m",
        RequestVote => "V",
        Vote => "v",
        Stale => "s",
        Awake => "w",
        NodeBeat => "b",
        NotMember => "n",
        TakeOver => "t",
        StateOffer { Level: GroupLevel.First } => "o",
        StateOffer => "O",
        FetchState => "f",
        StateChunk m when StateTransfer.SharedPrefixes.Of(m) is not null => "x",
        StateChunk { Compressed: null } => "c",
        StateChunk => "C",
        PassReads => "k",
        ReadsPassed => "K",
        AskVersion => "E",
        CommittedVersion => "e",
        LendState => "l",
        ViewChanged => "W",
        Probe => "P",
        Probed => "p",
        Join => "J",
        Requests => "R",
        Replies => "r",
        FetchAnswer => "H",
        AnswerPart => "h",
        Redirect => "d",
        StatusRequest => "Q",
        StatusReply => "q",
        HandOverRequest => "T",
        OperatorReply => "u",
        MembersRequest => "M",
        ModeRequest => "Y",
        LossRequest => "L",
        ModeChanged => "y",
        AskChanges => "G",
        Changes => "g",
        AskClock => "Z",
        ClockReport => "z",
        _ => throw NoCodec(message),
    };

    [ThreadStatic]
    private static ByteWriter? Scratch;      // reused for each message, because a new buffer for each would be most of what a primary allocates

    public static byte[] Encode(ReplicationMessage message)
    {
        var w = Scratch ??= new ByteWriter(2 * GroupSettings.MaxBatchBytes);
        w.Truncate(0);
        Write(w, message);
        return w.ToArray();
    }

    public static void Write(ByteWriter w, ReplicationMessage message)
    {
        // A client knows its group by the name, without the generation.
        w.Text((message is Replies or Redirect or Changes ? message.Group.Name : message.Group).Value);
        if (message is ReplicaMessage between)
            WriteWithEpoch(w, between);
        else
            WriteWithoutEpoch(w, message);
        var space = SpaceIn(message);
        var heldByAll = message is Append { Losses: not null } append ? append.HeldByAll : 0;
        var reads = ReadsWithTimeouts(message);
        var stamps = StampsIn(message);
        var hasStamps = stamps != default;
        var hasLaterField = HasHash(message) || space != default || heldByAll > 0 || reads.Count > 0 || hasStamps;
        if (message.ModeSince > Epoch.Zero || hasLaterField)
            w.Int64(message.ModeSince.Value);
        foreach (var read in reads)
            w.Int32((int)read.Timeout.TotalMilliseconds);
        if (heldByAll > 0 || (hasStamps && message is Append))
            w.Int64(heldByAll);
        if (message is FetchState { Losses: not null, ReadsCompressed: true } fetch)
            w.Int32(ReadsCompressedFlag | (fetch.Chunks << ChunksShift));
        if (HasPromise(message))
            w.Int32((int)(uint)((Appended)message).Promise.TotalMicroseconds);       // four bytes, so that no program takes them for a mode
        if (HasHash(message))
            WriteHash(w, ((Appended)message).Applied);
        if (HasExecution(message))
            w.Bool(((Appended)message).LevelKnown.RunsOnce);
        if (message is Appended { Losses: not null, Disk: { } disk })
            disk.Write(w);
        if (space != default || (hasStamps && message is Appended))
            space.Write(w);
        if (hasStamps)
            stamps.Write(new FieldWriter(w));
    }

    /// <exception cref="MalformedException">The bytes are not a message of this letter.</exception>
    public static ReplicationMessage Decode(string manifest, ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var group = Fields.ReadGroup(ref r);
        var message = HasEpoch(manifest) ? ReadWithEpoch(manifest, group, ref r) : ReadWithoutEpoch(manifest, group, ref r);
        if (r.Remaining >= sizeof(long) && message.NamesItsMode)
            message = message with { ModeSince = new Epoch(Math.Max(0, r.Int64())) };
        if (message is Append append && r.Remaining >= sizeof(long))
            return append with { HeldByAll = r.Int64(), Stamps = FreshnessStamps.Read(bytes[^r.Remaining..]) };
        if (message is PassReads pass && r.Remaining >= pass.Items.Count * sizeof(int))
            return pass with { Items = ReadTimeouts(pass.Items, ref r) };
        if (message is FetchState fetch && r.Remaining >= sizeof(int))
            return WithFlags(fetch, r.Int32());
        if (message is Mismatch mismatch)
            return mismatch with { Space = SpaceReport.ReadIfPresent(ref r) };
        if (r.Remaining < sizeof(int) || message is not Appended appended)
            return message;
        return appended with
        {
            Promise = TimeSpan.FromMicroseconds((uint)r.Int32()),
            Applied = ReadHash(ref r),
            LevelKnown = appended.LevelKnown with { RunsOnce = r.Remaining > 0 && r.Byte() == 1 },
            Disk = r.Remaining >= DiskReport.Bytes ? DiskReport.Read(ref r) : null,
            Space = SpaceReport.ReadIfPresent(ref r),
            Stamps = FreshnessStamps.Read(bytes[^r.Remaining..]),
        };
    }

    private static FetchState WithFlags(FetchState fetch, int flags) =>
        fetch with { ReadsCompressed = (flags & ReadsCompressedFlag) != 0, Chunks = (byte)(flags >> ChunksShift) };

    private static IReadOnlyList<CallerRead> ReadsWithTimeouts(ReplicationMessage message) =>
        message is PassReads { Losses: not null } m && m.Items.Any(read => read.Timeout != ClientSettings.DefaultTimeout) ? m.Items : [];

    private static CallerRead[] ReadTimeouts(IReadOnlyList<CallerRead> reads, ref ByteReader r)
    {
        var timed = new CallerRead[reads.Count];
        for (var i = 0; i < reads.Count; i++)
            timed[i] = reads[i] with { Timeout = TimeSpan.FromMilliseconds(r.Int32()) };
        return timed;
    }

    private static SpaceReport SpaceIn(ReplicationMessage message) => message switch
    {
        Appended { Losses: not null, Disk: not null } m => m.Space,
        Mismatch { Losses: not null } m => m.Space,
        _ => default,
    };

    // Numbered fields end these messages. A further field gets the next number.
    private static FreshnessStamps StampsIn(ReplicationMessage message) => message switch
    {
        Append { Losses: not null } m => m.Stamps,
        Appended { Losses: not null, Disk: not null } m => m.Stamps,
        _ => default,
    };

    // An optional field is also written when a later one follows it.
    private static bool HasPromise(ReplicationMessage message) =>
        message is Appended { Losses: not null, Promise.Ticks: > 0 } || HasHash(message);

    private static bool HasHash(ReplicationMessage message) =>
        message is Appended { Losses: not null, Applied.Index: > 0 } || HasExecution(message);

    private static bool HasExecution(ReplicationMessage message) =>
        message is Appended { Losses: not null } and ({ LevelKnown.RunsOnce: true } or { Disk: not null });

    private static void WriteHash(ByteWriter w, AppliedHash hash)
    {
        w.Int64(hash.Index);
        w.Int64(hash.Log);
        w.Int64(hash.Value);
    }

    private static AppliedHash ReadHash(ref ByteReader r) =>
        r.Remaining >= 3 * sizeof(long) ? new AppliedHash(r.Int64(), r.Int64(), r.Int64()) : default;

    private static LogPosition CheckedPosition(ref ByteReader r)
    {
        var position = Fields.ReadPosition(ref r);
        return position is { Epoch.Value: >= 0, Index: >= 0 } ? position : throw new MalformedException($"a message claims position {position}");
    }

    private static ArgumentException NoCodec(ReplicationMessage message) => new($"no codec for {message.GetType().Name}");
}
