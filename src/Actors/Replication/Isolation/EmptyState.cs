namespace Actors.Replication;

/// <summary>What code gets after the end of its call: it has no data, and keeps no change.</summary>
internal sealed class EmptyState : ApplyContext, IStateSpace
{
    public static readonly EmptyState Instance = new();

    public override IStateSpace State => this;

    public override long Index => 0;

    public override DateTimeOffset Timestamp => DateTimeOffset.UnixEpoch;

    /// <summary>Not 0, for which a typed state machine would throw.</summary>
    internal override long WallTime => 1;

    public byte[]? Get(ReadOnlySpan<byte> key) => null;

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to) => [];

    public void Put(byte[] key, byte[] value)
    {
    }

    public void Delete(byte[] key)
    {
    }

    public override void Publish(byte[] key, byte[] payload)
    {
    }
}
