namespace Actors.Replication;

/// <summary>A call into the application, with the work of its codec.</summary>
internal readonly ref struct ApplicationCall(ReadOnlySpan<byte> input, Func<ReadOnlySpan<byte>, byte[]> application, long? origin = null)
{
    private readonly ReadOnlySpan<byte> _input = input;

    /// <summary>Identifies the item within its shard key, and is the same in each try. Null for a client's command.</summary>
    public long? Origin => origin;

    public byte[] Run() => application(_input);
}
