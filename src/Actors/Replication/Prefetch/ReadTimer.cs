using Actors.Storage;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>Tells from the times of recent reads whether one kind of query finds its rows in memory.</summary>
/// <remarks>Several threads use it without a lock. A lost count only delays the verdict.</remarks>
internal sealed class ReadTimer(IClock clock)
{
    /// <summary>A read from memory or a local disk is quicker than this, and one from a cloud's disk is slower.</summary>
    private static readonly TimeSpan SlowRead = TimeSpan.FromMilliseconds(0.3);

    /// <summary>A slow read counts as much as so many quick ones.</summary>
    private const int Weight = 64;

    /// <summary>A read also seems slow when its thread has lost the processor. So it takes three slow reads close together.</summary>
    private const int ColdAbove = 2 * Weight;

    private const int Coldest = 6 * Weight;

    /// <summary>The quick steps of a scan count as one read for each block of the store.</summary>
    private const int BlockBytes = 4 << 10;

    private volatile int _score;

    public bool IsCold => _score > ColdAbove;

    /// <param name="endsWhenCold">True to throw a <see cref="ColdStateException"/> instead of a further read.</param>
    public byte[]? Get(IStore store, byte[] key, bool endsWhenCold)
    {
        var start = Begin(endsWhenCold);
        var value = store.Get(Table.State, key);
        End(start);
        return value;
    }

    /// <inheritdoc cref="Get"/>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(IStore store, byte[] from, byte[] to, bool endsWhenCold)
    {
        var start = Begin(endsWhenCold);
        using var rows = store.Scan(Table.State, from, to).GetEnumerator();
        var hasRow = rows.MoveNext();
        End(start);
        for (var bytes = 0; hasRow;)
        {
            bytes += rows.Current.Key.Length + rows.Current.Value.Length;
            yield return rows.Current;
            start = Begin(endsWhenCold);
            hasRow = rows.MoveNext();
            if (bytes < BlockBytes && clock.Elapsed - start < SlowRead)
                continue;
            End(start);
            bytes = 0;
        }
    }

    private TimeSpan Begin(bool endsWhenCold) => endsWhenCold && IsCold ? throw new ColdStateException() : clock.Elapsed;

    private void End(TimeSpan start) => _score = Math.Clamp(_score + (clock.Elapsed - start >= SlowRead ? Weight : -1), 0, Coldest);
}
