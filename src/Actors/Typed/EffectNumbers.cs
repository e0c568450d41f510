using Actors.Replication;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The numbers that receivers see for the positions of an <see cref="EffectOutbox"/>. They jump when revisions have.</summary>
/// <remarks>Revisions pass to the new shard in a split. So the jump also reaches a shard key that has no row in the backup.</remarks>
internal sealed class EffectNumbers(MachineCall call)
{
    private readonly Cells _jumps = new(call, CellKind.Effects, "jumps");

    private bool MayJump => call.State.LibraryLevel >= GroupLevel.EffectJumps;

    public long NumberAt(long position) => position + Read().LastOrDefault(jump => jump.From <= position).Offset;

    /// <summary>Numbers a new effect. Those that wait, from <paramref name="first"/> on, keep their numbers.</summary>
    public void Assign(long position, long first)
    {
        var revision = call.Context.Index;
        if (!MayJump || NumberAt(position) >= RevisionJumps.FloorOf(revision))
            return;
        Jump[] jumps = [.. Read(), new(position, revision - position)];
        var oldestInUse = Math.Max(0, Array.FindLastIndex(jumps, jump => jump.From <= first));
        Write(jumps.AsSpan(oldestInUse));
    }

    public void Clear() => _jumps.Remove([]);

    private Jump[] Read()
    {
        if (!MayJump || _jumps.Get([]) is not { } row)
            return [];
        var r = new ByteReader(row);
        return ByteReader.Array(ref r, 2 * sizeof(long), (ref each) => new Jump(each.Int64(), each.Int64()));
    }

    private void Write(ReadOnlySpan<Jump> jumps)
    {
        var w = new ByteWriter(64);
        w.Int32(jumps.Length);
        foreach (var jump in jumps)
        {
            w.Int64(jump.From);
            w.Int64(jump.Offset);
        }

        _jumps.Put([], w.ToArray());
    }

    /// <summary>From this position on, a number is its position plus the offset.</summary>
    private readonly record struct Jump(long From, long Offset);
}
