using System.Buffers;
using Actors.Membership;
using Actors.Persistence;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Museum;

/// <summary>A group of the journal without replicas. Each request is answered before its call returns.</summary>
internal sealed class DirectJournal(string name) : ApplyContext, IStateSpace, IReplicatedGroup
{
    private readonly JournalMachine _machine = new();
    private readonly SortedDictionary<byte[], byte[]> _rows = new(BytesComparer.Instance);
    private long _index;

    public GroupId Id { get; } = new(name);

    public int Level => _machine.HighestLevel;

    public override IStateSpace State => this;

    public override long Index => _index;

    public override DateTimeOffset Timestamp => DateTimeOffset.UnixEpoch.AddSeconds(_index);

    internal override long TokenRetentionMs => long.MaxValue / 2;

    public override void Publish(byte[] key, byte[] payload)
    {
        // Nobody watches.
    }

    public byte[]? Get(ReadOnlySpan<byte> key) => _rows.GetValueOrDefault(key.ToArray());

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to) =>
        _rows.SkipWhile(row => row.Key.SequenceCompareTo(from) < 0).TakeWhile(row => to is null || row.Key.SequenceCompareTo(to) < 0);

    public void Put(byte[] key, byte[] value) => _rows[key] = value;

    public void Delete(byte[] key) => _rows.Remove(key);

    public Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        _index++;
        return AnswerAsync(reply => _machine.Apply(command.Span, this, reply));
    }

    public Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        AnswerAsync(reply => _machine.Query(query.Span, this, reply));

    public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) =>
        throw new NotSupportedException();

    private Task<GroupReply> AnswerAsync(Action<IBufferWriter<byte>> write)
    {
        var reply = new ArrayBufferWriter<byte>();
        write(reply);
        return Task.FromResult(new GroupReply(Outcome.Ok, reply.WrittenMemory, _index, Age: default, Error: ""));
    }
}
