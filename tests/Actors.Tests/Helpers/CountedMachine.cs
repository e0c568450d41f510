using System.Buffers;
using Actors.Replication;

namespace Actors.Tests;

/// <summary>Counts the rows that the last query of a state machine has scanned.</summary>
internal sealed class CountedMachine(IStateMachine inner) : IStateMachine
{
    private CountingReader? _last;

    public int ScannedRows => _last!.ScannedRows;

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) => inner.Apply(command, context, reply);

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        _last = new CountingReader(state);
        inner.Query(query, _last, reply);
    }
}

internal sealed class CountingReader(IStateReader state) : IStateReader
{
    public int ScannedRows { get; private set; }

    public byte[]? Get(ReadOnlySpan<byte> key) => state.Get(key);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
    {
        foreach (var row in state.Scan(from, to))
        {
            ScannedRows++;
            yield return row;
        }
    }
}
