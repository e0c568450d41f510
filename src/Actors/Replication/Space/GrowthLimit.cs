namespace Actors.Replication;

/// <summary>How a call has changed the size of the state, in bytes.</summary>
/// <param name="Net">Negative when it has freed more than it added.</param>
/// <param name="Written">The rows that it has added or replaced.</param>
internal readonly record struct StateGrowth(long Net, long Written)
{
    public StateGrowth With(byte[] key, byte[]? before, byte[]? after) =>
        new(Net + SizeOf(key, after) - SizeOf(key, before), Written + SizeOf(key, after));

    private static long SizeOf(byte[] key, byte[]? value) => value is null ? 0 : key.Length + value.Length;
}

/// <summary>What a call of a class that runs once may do while its group refuses data.</summary>
/// <param name="IsMarked">True when the class says that the command adds no data.</param>
internal sealed record GrowthLimit(string Refusal, bool IsMarked)
{
    /// <summary>About what an entry takes anyway. So a deletion may leave a note, and a counter may change.</summary>
    private const int SmallBytes = 1 << 10;

    public int CommandBytes { get; init; }

    /// <summary>What the group stores for the idempotency token.</summary>
    public int TokenBytes { get; init; }

    /// <summary>True when the leader measures the command before it appends it. See <see cref="LookAhead.Fits"/>.</summary>
    public bool NeedsRehearsal { get; init; }

    // A replaced value keeps its room until a compaction, so large ones would use up the reserve.
    public bool Allows(StateGrowth growth)
    {
        if (IsMarked)
            return growth.Net <= SmallBytes;
        var net = growth.Net + TokenBytes;
        return net < 0 || (net == 0 && growth.Written + CommandBytes <= SmallBytes);
    }
}
