using Actors.Replication;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>A typed state machine, as a projection sees it.</summary>
internal interface ITakesCommands<in TCommand>
{
    byte[] Encode(TCommand command);
}

/// <summary>The right to commit for one slice of a projection. It ends when the slice is opened with another number.</summary>
internal readonly record struct SliceFence(string Projection, int Slice, long Number)
{
    /// <summary>The fence after a commit. So a target that has lost commits refuses the next one, and no events are left out.</summary>
    public SliceFence Next => this with { Number = Number + 1 };
}

/// <summary>The second byte of <see cref="TypedRequest.Project"/>. The numbers are in logs, so they stay.</summary>
internal enum ProjectStep : byte
{
    /// <summary>Stores the fence. The reply is the offset.</summary>
    Open = 1,

    /// <summary>Stores an offset and the next fence, and applies the commands that follow.</summary>
    Commit = 2,

    /// <summary>Forgets all offsets of the projection, and the fences of its other slices.</summary>
    Rewind = 3,

    /// <summary>Removes some of the machine's timers, or items of its collections. The reply is empty when none was left.</summary>
    Clear = 4,

    /// <summary>As <see cref="Commit"/>, but the commands send no messages and emit no effects.</summary>
    /// <remarks>This and the next step need <see cref="GroupLevel.ProjectionRecovery"/>.</remarks>
    Replay = 5,

    /// <summary>A query for the offset. It needs no fence.</summary>
    Read = 6,

    /// <summary>A flag for a replay, and then parts, each with an offset and a block of commands. The reply counts the parts.</summary>
    /// <remarks>The leader may cut it after any part. It needs <see cref="GroupLevel.DivisibleBatches"/>.</remarks>
    CommitParts = 7,

    /// <summary>A query for the <see cref="CatchUpMark"/>. It needs no fence, and is never a command.</summary>
    HasCaughtUp = 8,

    /// <summary>As <see cref="CommitParts"/>, with the context of its event before each command.</summary>
    /// <remarks>It needs <see cref="GroupLevel.ProjectedContexts"/>.</remarks>
    CommitPartsWithContexts = 9,
}

/// <summary>The offsets of projections, in the state that their events change.</summary>
internal static class ProjectedState
{
    public static readonly StoredRefusal Fenced =
        new("another instance has opened this slice of the projection, or its last commits were lost");

    public static readonly StoredRefusal UnknownStep = new("is not a step of a projection", TextPosition.End);

    private const int RemovalsPerStep = 2_000;

    public static ByteWriter Begin(ProjectStep step, SliceFence fence)
    {
        var request = new ByteWriter();
        request.Byte((byte)TypedRequest.Project);
        request.Byte((byte)step);
        request.Text(fence.Projection);
        request.Byte((byte)fence.Slice);
        request.Int64(fence.Number);
        return request;
    }

    /// <summary>True for the key of an offset of this projection. Offsets come last in a state.</summary>
    public static bool IsOffsetOf(string projection, byte[] key) => key.AsSpan().StartsWith(Cells.PrefixOf(CellKind.Offsets, projection));

    /// <inheritdoc cref="ITakesBatches.PartsOf"/>
    public static List<BatchPart>? PartsOf(ReadOnlyMemory<byte> request)
    {
        if (request.Span is not [(byte)TypedRequest.Project, var step, ..])
            return null;
        if ((ProjectStep)step is not (ProjectStep.CommitParts or ProjectStep.CommitPartsWithContexts))
            return null;
        var blocksPerCall = (ProjectStep)step is ProjectStep.CommitParts ? 1 : 2;
        var reader = new ByteReader(request[2..]);
        reader.Text();      // the projection
        reader.Raw(sizeof(byte) + sizeof(long) + sizeof(bool));     // the slice, its fence and the flag
        var parts = new List<BatchPart>();
        while (reader.Remaining > 0)
        {
            reader.Block();     // the offset
            var calls = 0;
            for (var commands = new ByteReader(reader.Block()); commands.Remaining > 0; commands.Block())
                calls++;
            parts.Add(new BatchPart(calls / blocksPerCall, reader.Remaining));
        }

        return parts;
    }

    public static byte[] Answer(MachineCall call, byte[] request, Action<ReadOnlySpan<byte>> apply)
    {
        var reader = new ByteReader(request);
        var (step, slices) = ((ProjectStep)reader.Byte(), new Cells(call, CellKind.Offsets, reader.Text()));
        var (slice, number) = (reader.Raw(1).ToArray(), reader.Int64());
        var (row, fence) = (slices.Get(slice), Cells.BytesOf(number));
        var isLatest = call.State.LibraryLevel >= GroupLevel.ProjectionRecovery;
        if (step is ProjectStep.Read && isLatest)
            return row?[fence.Length..] ?? [];
        if (step is not ProjectStep.Open && !row.AsSpan().StartsWith(fence))
            throw new CommandRejectedException(Fenced.Text);
        switch (step)
        {
            case ProjectStep.Open:
                var offset = row?[fence.Length..] ?? [];
                slices.Put(slice, [.. fence, .. offset]);
                return offset;
            case ProjectStep.Commit:
            case ProjectStep.Replay when isLatest:
                Reach(reader.Block().Span);
                ApplyAll(request.AsMemory(^reader.Remaining..), isReplay: step is ProjectStep.Replay);
                return [];
            case ProjectStep.CommitParts when call.State.LibraryLevel >= GroupLevel.DivisibleBatches:
            case ProjectStep.CommitPartsWithContexts when call.State.LibraryLevel >= GroupLevel.ProjectedContexts:
                var isReplay = reader.Bool();
                var parts = 0;
                for (; reader.Remaining > 0 && call.Context.Record?.TryEndBatch(reader.Remaining) is not true; parts++)
                {
                    Reach(reader.Block().Span);
                    ApplyAll(reader.Block(), isReplay);
                }

                return BitConverter.GetBytes(parts);
            case ProjectStep.Rewind:
                slices.Clear();
                slices.Put(slice, fence);
                return [];
            case ProjectStep.Clear when isLatest:
                return ClearWithTimers(call.Context.State, reader.Block().ToArray());
            case ProjectStep.Clear:
                return ClearCollections(call.Context.State, reader.Block().ToArray());
            default:
                throw new CommandRejectedException($"{(byte)step} {UnknownStep}");
        }

        void Reach(ReadOnlySpan<byte> reached) => slices.Put(slice, [.. Cells.BytesOf(number + 1), .. reached]);

        void ApplyAll(ReadOnlyMemory<byte> commands, bool isReplay)
        {
            var origin = CallGuard.Hash(row.AsSpan(fence.Length), slice[0]);        // only the offset is the same in each try
            call.IsReplay = isReplay;
            try
            {
                for (var each = new ByteReader(commands); each.Remaining > 0;)
                {
                    call.CallerContext = step is ProjectStep.CommitPartsWithContexts ? each.Text() : "";
                    call.Run(origin, each.Block().Span, apply);
                }
            }
            finally
            {
                call.IsReplay = false;
                call.CallerContext = "";
            }
        }
    }

    // The timers go first. One that fired later would fill a collection again.
    private static byte[] ClearWithTimers(IStateSpace state, byte[] from)
    {
        if (from.Length > 0 && RowKeys.KindOf(from) is not RowKind.Timer)
            return ClearCollections(state, from);
        var first = RowKeys.Timer("");
        byte[] end = [.. first, byte.MaxValue];       // UTF-8 never has this byte
        var last = Clear(state, from.Length > 0 ? from : first, end);

        // A timer that fired between two steps may have set one before the cursor.
        if (last.Length == 0 && from.Length > 0)
            last = Clear(state, first, end);
        return last.Length > 0 ? last : ClearCollections(state, []);
    }

    private static byte[] ClearCollections(IStateSpace state, byte[] from) =>
        Clear(state, from.Length > 0 ? from : [(byte)CellKind.Dictionary], [(byte)CellKind.Effects]);

    /// <returns>The beginning of the last removed key. The next step starts there, because a scan over removed keys is slow.</returns>
    private static byte[] Clear(IStateSpace state, byte[] from, byte[] to)
    {
        const int MaxReplyBytes = 1_000;
        var keys = state.Scan(from, to).Take(RemovalsPerStep).Select(pair => pair.Key).ToList();
        keys.ForEach(state.Delete);
        return keys is [.., var last] ? [.. last.Take(MaxReplyBytes)] : [];
    }
}
