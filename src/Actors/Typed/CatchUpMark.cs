using System.Text;
using Actors.Replication.Backlog;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The high bits of a <see cref="SliceFence"/> in a read model. They say whether its slice has caught up.</summary>
/// <remarks>A commit keeps them, and replicas store a fence without looking at it. A fence without a mark counts as caught up.</remarks>
internal static class CatchUpMark
{
    private const long IsMarked = 1L << 62;
    private const long IsCatchingUp = 1L << 61;
    private const int SlicesShift = 56;
    private const int SlicesMask = 0x1F;

    /// <summary>One bit stays free, so that no number of commits reaches the mark.</summary>
    private const long RandomBits = (1L << (SlicesShift - 1)) - 1;

    public static SliceFence AddTo(SliceFence fence, int slices, bool isCatchingUp)
    {
        var mark = IsMarked | (isCatchingUp ? IsCatchingUp : 0) | ((long)slices << SlicesShift);
        return fence with { Number = mark | (fence.Number & RandomBits) };
    }

    /// <summary>Answers <see cref="ProjectStep.HasCaughtUp"/>.</summary>
    public static byte[] Answer(MachineCall call, byte[] request)
    {
        var reader = new ByteReader(request);
        var slices = new Cells(call, CellKind.Offsets, reader.Text());
        return BitConverter.GetBytes(HasCaughtUp(slices.Get([reader.Byte()])));
    }

    /// <exception cref="NotNowException">The read model lacks events from before its beginning or its rebuild.</exception>
    public static void RequireCaughtUp(MachineCall call, string projection)
    {
        var slices = new Cells(call, CellKind.Offsets, projection);
        var first = slices.Get([0]);
        var count = first is null ? 1 : SlicesIn(Cells.NumberIn(first));
        var isComplete = HasCaughtUp(first);
        for (var slice = 1; slice < count && isComplete; slice++)
            isComplete = HasCaughtUp(slices.Get([(byte)slice]));
        if (isComplete)
            return;

        var offsets = Enumerable.Range(0, count).Select(slice => OffsetIn(slices.Get([(byte)slice])));
        var line = $"projection '{projection}' is still catching up, at offset {string.Join(", ", offsets)}: see 'actors projections'";
        throw new NotNowException(line) { AwaitsCatchUp = true };
    }

    private static int SlicesIn(long fence) => (fence & IsMarked) == 0 ? 1 : (int)(fence >> SlicesShift) & SlicesMask;

    /// <param name="row">The fence and the offset of a slice; null before its first turn.</param>
    private static bool HasCaughtUp(byte[]? row) =>
        row is not null && (Cells.NumberIn(row) & (IsMarked | IsCatchingUp)) != (IsMarked | IsCatchingUp);

    private static string OffsetIn(byte[]? row) => row?.Length > sizeof(long) ? Encoding.UTF8.GetString(row.AsSpan(sizeof(long))) : "0";
}
