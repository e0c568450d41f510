using System.IO.Hashing;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>A hash of the outcomes, replies and writes of all commands. Replicas that have applied a log alike have the same.</summary>
/// <remarks>
/// It is stored with the state, so it continues after a restart or a state transfer. It is a sum, so its past can be subtracted.
/// </remarks>
internal sealed class RunningHash(StateSpace space)
{
    public static readonly byte[] Key = [StateSpace.CoreSpace, 11];

    private UInt128 _lastCheck;     // the hash of its entry
    private long _valueAtCheck;

    public bool IsKept => space.LibraryLevel >= GroupLevel.RunningHashes;

    public long Value { get; private set; }

    /// <summary>The log must be cut up to this index. A reset would hide the differences of a member that replays it.</summary>
    public long ResetIndex { get; private set; }

    /// <param name="value">Null for a deleted key.</param>
    public static long OfWrite(byte[] key, byte[]? value) => Of(key, value is null ? 0 : Of(value, 0));

    /// <summary>Adds a command with its writes. The text of a refusal is left out, because a release may reword it.</summary>
    public void Add(long index, in Applied result)
    {
        if (IsKept)
            Value += Of(result.Payload.Span, space.TakeHashOfWrites() + (index << 8) + (byte)result.Outcome);
    }

    public void NoteCheck(UInt128 entry)
    {
        if (!IsKept)
            return;
        _lastCheck = entry;
        _valueAtCheck = Value;
    }

    /// <summary>Forgets the commands before a check that has found equal states, unless another check has followed it.</summary>
    public void Reset(UInt128 check, long index)
    {
        if (check != _lastCheck)
            return;
        Value -= _valueAtCheck;
        _valueAtCheck = 0;
        ResetIndex = index;
    }

    /// <summary>A replaced state hides the earlier differences, as a reset does.</summary>
    public void NoteReplacement(long index) => ResetIndex = index;

    public void Load()
    {
        if (!IsKept || space.GetFull(Key) is not { } record)
            return;
        var reader = new ByteReader(record);
        Value = reader.Int64();
        _lastCheck = reader.UInt128();
        _valueAtCheck = reader.Int64();
        ResetIndex = reader.Int64();
    }

    public void Save()
    {
        if (!IsKept)
            return;
        var writer = new ByteWriter();
        writer.Int64(Value);
        writer.UInt128(_lastCheck);
        writer.Int64(_valueAtCheck);
        writer.Int64(ResetIndex);
        space.Set(Key, writer.ToArray());
    }

    private static long Of(ReadOnlySpan<byte> bytes, long seed) => (long)XxHash3.HashToUInt64(bytes, seed);
}
