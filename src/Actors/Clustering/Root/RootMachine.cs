using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The state machine of the root: numbered rows, which change by compare-and-swap on the last number.</summary>
/// <remarks>
/// So each change was computed from all earlier ones. The rules are outside of the machine, and can change without a level.
/// </remarks>
/// <param name="changed">Called after each change. It is only a hint to read the rows.</param>
internal sealed class RootMachine(Action changed) : IStateMachine, ILossAware, INeedsNoGuard
{
    private const byte BySequence = (byte)'s';
    private const long SkippedAtLoss = 1L << 32;

    private static readonly byte[] CursorKey = [(byte)'c'];

    /// <summary>The settings of the root. No request of a client waits for it, so its time-outs are patient.</summary>
    public static GroupSettings GroupOn(IReadOnlyList<NodeId> members, Action changed) => new()
    {
        Id = ReservedGroups.Root,
        InitialMembers = members,
        Placing = Placing.System,
        Commit = CommitRule.Majority,
        MinInView = 1,
        HeartbeatInterval = TimeSpan.FromMilliseconds(100),
        ElectionTimeout = TimeSpan.FromSeconds(1),
        KickAfter = TimeSpan.FromSeconds(5),
        LogCacheBytes = 1 << 20,
        LogLimitBytes = 8 << 20,
        StateMachine = () => new RootMachine(changed),
    };

    /// <summary>
    /// The command that writes rows, if <paramref name="cursor"/> is still the last number. The reply is 1 then, or else 0.
    /// </summary>
    public static byte[] Write(long cursor, IReadOnlyList<RootRow> rows) => RootFields.Encode(w =>
    {
        w.Int64(cursor);
        w.List(rows, row => row.Write(w));
    });

    /// <summary>The query for a <see cref="RootPage"/>.</summary>
    public static byte[] After(long cursor) => RootFields.Encode(w => w.Int64(cursor));

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        var r = new ByteReader(command.ToArray());
        var (cursor, rows) = (r.Int64(), r.List(RootRow.Read));
        var isPresent = cursor == CursorOf(context.State);
        foreach (var row in isPresent ? rows : [])
            Put(context.State, row, ++cursor);
        reply.Write([isPresent ? (byte)1 : (byte)0]);
        changed();
    }

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        var after = new ByteReader(query.ToArray()).Int64();
        var rows = state.Scan(KeyOf(after + 1), [BySequence + 1]).Select(pair => RootFields.Decode(pair.Value, RootRow.Read));
        reply.Write(RootFields.Encode(RootPage.Of(after, rows, CursorOf(state)).Write));
    }

    // The numbers continue above all that were lost. The time keeps them above those of an earlier loss that this log lacks too.
    public void OnAcceptedLoss(ApplyContext context)
    {
        var (state, cursor) = (context.State, CursorOf(context.State));
        var before = state.Get(KeyOf(ClusterRecord.Key)) is { } at
            ? RootFields.Decode(RootFields.Decode(state.Get(at), RootRow.Read).Value, ClusterRecord.Read)
            : ClusterRecord.First;
        var next = Math.Max(cursor + SkippedAtLoss, context.Timestamp.ToUnixTimeMilliseconds() << 16);
        Put(state, new ClusterRecord(next, before.IsSettled ? cursor : before.Kept, IsSettled: false).ToRow(), next);
        changed();
    }

    private static void Put(IStateSpace state, RootRow row, long sequence)
    {
        if (state.Get(KeyOf(row.Key)) is { } before)
            state.Delete(before);
        row = row with { Version = row.Version == 0 ? sequence : row.Version, Sequence = sequence };
        state.Put(KeyOf(sequence), RootFields.Encode(row.Write));
        state.Put(KeyOf(row.Key), KeyOf(sequence));
        state.Put(CursorKey, After(sequence));
    }

    private static long CursorOf(IStateReader state) => state.Get(CursorKey) is { } bytes ? new ByteReader(bytes).Int64() : 0;

    private static byte[] KeyOf(string key) => Encoding.UTF8.GetBytes($"k{key}");

    private static byte[] KeyOf(long sequence)
    {
        var key = new byte[1 + sizeof(long)];
        key[0] = BySequence;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(1), sequence);
        return key;
    }
}
