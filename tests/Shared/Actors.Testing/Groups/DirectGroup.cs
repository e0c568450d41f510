using System.Buffers;
using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Testing;

/// <summary>A simple state space in memory.</summary>
internal sealed class MemorySpace : IStateSpace
{
    private static readonly Comparer<byte[]> ByBytes = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    public SortedDictionary<byte[], byte[]> Pairs { get; private set; } = new(ByBytes);

    public int LibraryLevel => GroupLevel.Newest;

    public int Level { get; set; } = 1;

    public byte[]? Get(ReadOnlySpan<byte> key) => Pairs.GetValueOrDefault(key.ToArray());

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
    {
        Assert.True(to is null || ByBytes.Compare(from, to) < 0, "a scan from behind its end");
        return Pairs.Where(p => ByBytes.Compare(p.Key, from) >= 0 && (to is null || ByBytes.Compare(p.Key, to) < 0));
    }

    public void Put(byte[] key, byte[] value) => Pairs[key] = value;

    public void Delete(byte[] key) => Pairs.Remove(key);
}

/// <summary>The context of one command. It records the published events.</summary>
internal sealed class TestContext(IStateSpace state, long index) : ApplyContext
{
    public List<GroupEvent> Published { get; } = [];
    public override IStateSpace State => state;
    public override long Index => index;
    public override DateTimeOffset Timestamp => DateTimeOffset.UnixEpoch;
    internal override long WallTime => TimeSpan.MillisecondsPerDay;
    public override void Publish(byte[] key, byte[] payload) => Published.Add(new GroupEvent(index, key, payload));
}

/// <summary>A group with one member that applies each command at once, without log and sessions. It does not undo changes after an exception, because the test then fails.</summary>
internal sealed class DirectGroup(IStateMachine? machine = null) : IReplicatedGroup
{
    private readonly IStateMachine _machine = machine ?? new KeyValueMachine();

    public MemorySpace Space { get; } = new();
    public List<GroupEvent> Events { get; } = [];
    public long Index { get; private set; }
    public ReadOnlyMemory<byte> Token { get; private set; }
    public TimeSpan? Timeout { get; private set; }
    public ReadMode Mode { get; private set; }
    public int Requests { get; private set; }
    public int LargestRequest { get; private set; }
    public int LargestReply { get; private set; }

    /// <summary>Answered instead of asking the machine.</summary>
    public GroupReply? Canned { get; set; }

    public GroupId Id { get; } = new("default");

    public Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        Token = token;
        var context = new TestContext(Space, Index + 1);
        var before = Space.Pairs.ToArray();
        var reply = Answer(command, timeout, writer => _machine.Apply(command.Span, context, writer));
        if (reply.Outcome is Outcome.Failed)
        {
            Assert.Equal(before, Space.Pairs);
            Assert.Empty(context.Published);
        }

        if (Canned is null)
            Index++;
        Events.AddRange(context.Published.Select((change, i) => change with { More = i + 1 < context.Published.Count }));
        return Task.FromResult(reply with { Index = context.Index });
    }

    public Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        Mode = mode;
        return Task.FromResult(Answer(query, timeout, writer => _machine.Query(query.Span, Space, writer)));
    }

    public async IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.CompletedTask;
        foreach (var change in Events.Where(e => e.Index > (after ?? Index) && e.Key.Span.StartsWith(prefix.Span)))
            yield return change;
    }

    private GroupReply Answer(ReadOnlyMemory<byte> request, TimeSpan? timeout, Action<IBufferWriter<byte>> ask)
    {
        Requests++;
        LargestRequest = Math.Max(LargestRequest, request.Length);
        Timeout = timeout;
        if (Canned is { } canned)
            return canned;
        var writer = new ArrayBufferWriter<byte>();
        try
        {
            ask(writer);
        }
        catch (CommandRejectedException e)
        {
            return new GroupReply(Outcome.Failed, default, Index, TimeSpan.Zero, e.Message);
        }

        LargestReply = Math.Max(LargestReply, writer.WrittenCount);
        return new GroupReply(Outcome.Ok, writer.WrittenMemory, Index, TimeSpan.Zero, "");
    }
}
