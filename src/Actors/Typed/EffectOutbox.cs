using System.Buffers.Binary;
using Actors.Replication;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The effects that have not been carried out, as a queue in the replicated state. Only the first effect can be claimed.</summary>
/// <remarks>A claim names the effect and the number of its earlier attempts. So of all runners that have seen the same attempt, one gets the next.</remarks>
internal sealed class EffectOutbox(MachineCall call)
{
    private const int MaxEffectBytes = 8_000;       // an effect must fit the reply to a claim

    private readonly Cells _waiting = new(call, CellKind.Effects, "waiting");
    private readonly Cells _done = new(call, CellKind.Effects, "done");
    private readonly Cells _attempts = new(call, CellKind.Effects, "attempts");
    private readonly EffectNumbers _numbers = new(call);

    private long FirstPosition => _done.Count + 1;

    private EffectAttempt First => new(_numbers.NumberAt(FirstPosition), _attempts.Count);

    private bool IsPaused => call.State.Get(RowKeys.PausedEffects) is not null;

    public static byte[] PeekQuery => [(byte)TypedRequest.PeekEffect];

    /// <summary>The command that claims an effect. It also reports that the effect before it has been carried out.</summary>
    public static byte[] ClaimCommand(EffectAttempt seen) => [(byte)TypedRequest.ClaimEffect, .. seen.Encode()];

    public static long CountIn(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadInt64BigEndian(value);

    /// <summary>True for the row with the number of waiting effects.</summary>
    public bool IsCount(byte[] key) => _waiting.IsCount(key);

    /// <summary>Gives up the first effects.</summary>
    public void Drop(long count)
    {
        for (; count > 0 && _waiting.Remove(Cells.BytesOf(FirstPosition)); count--)
            (_done.Count, _attempts.Count) = (FirstPosition, 0);
    }

    public void Add(byte[] effect)
    {
        if (effect.Length > MaxEffectBytes)
            throw new CommandRejectedException($"an effect of {effect.Length} bytes is over the limit of {MaxEffectBytes}");
        var first = FirstPosition;
        var position = first + _waiting.Count;
        _numbers.Assign(position, first);
        _waiting.Put(Cells.BytesOf(position), effect);
    }

    /// <summary>The first effect and its attempts; nothing when no effect waits.</summary>
    public byte[] Peek() => _waiting.Count > 0 && !IsPaused ? First.Encode() : [];

    /// <summary>Returns the byte 1 and the effect when the claim succeeds, and otherwise nothing.</summary>
    public byte[] Claim(byte[] command)
    {
        var seen = EffectAttempt.Decode(command);
        if (IsPaused)
            return [];
        if (seen.Number == First.Number + 1)
            Drop(1);
        if (seen != First || _waiting.Get(Cells.BytesOf(FirstPosition)) is not { } effect)
            return [];
        _attempts.Count++;
        return [1, .. effect];
    }
}

/// <summary>The number of an effect, and how often it has been claimed.</summary>
internal readonly record struct EffectAttempt(long Number, long Attempts)
{
    public static EffectAttempt Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new EffectAttempt(reader.Int64(), reader.Int64());
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter(16);
        writer.Int64(Number);
        writer.Int64(Attempts);
        return writer.ToArray();
    }
}
