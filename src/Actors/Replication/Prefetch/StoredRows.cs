using Actors.Storage;

namespace Actors.Replication;

/// <summary>The state as a prefetch sees it: the rows of the store, without the changes that the replica still has in memory.</summary>
internal sealed record StoredRows(IStore Store, StateKeys Keys, ReadTimer Timer, int Level, int LibraryLevel) : IStateReader
{
    /// <summary>Gets the reads that need not wait for each other. Other threads run them afterwards.</summary>
    public List<Prefetch> Forks { get; init; } = [];

    /// <summary>Gets prefetches of the query that will probably come next. No answer waits for them, or for their forks.</summary>
    public List<Prefetch> Ahead { get; init; } = [];

    public byte[]? Get(ReadOnlySpan<byte> key) => Timer.Get(Store, Full(key), endsWhenCold: false);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
    {
        var end = to is null ? Keys.Of([StateSpace.MachineSpace + 1]) : Full(to);
        foreach (var (key, value) in Timer.Scan(Store, Full(from), end, endsWhenCold: false))
            yield return new(Keys.Inner(key)[1..], value);
    }

    private byte[] Full(ReadOnlySpan<byte> key) => Keys.Of([StateSpace.MachineSpace, .. key]);
}
