using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>Lets a state machine apply a command after that of <paramref name="inner"/>, without an effect on its state.</summary>
internal sealed class TrialContext(ApplyContext inner) : ApplyContext, IStateSpace
{
    private readonly SortedDictionary<byte[], byte[]?> _changes = new(BytesComparer.Instance);

    public override IStateSpace State => this;

    public override long Index => inner.Index + 1;

    public override DateTimeOffset Timestamp => inner.Timestamp;

    public int Level => inner.State.Level;

    public override void Publish(byte[] key, byte[] payload)
    {
    }

    public byte[]? Get(ReadOnlySpan<byte> key) => _changes.TryGetValue(key.ToArray(), out var value) ? value : inner.State.Get(key);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
        => _changes.Count == 0 ? inner.State.Scan(from, to) : throw new NotSupportedException("a trial cannot scan after it has written");

    public void Put(byte[] key, byte[] value) => _changes[key] = value;

    public void Delete(byte[] key) => _changes[key] = null;
}
