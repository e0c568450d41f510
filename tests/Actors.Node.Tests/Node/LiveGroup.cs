using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.NodeTests;

/// <summary>A <see cref="DirectGroup"/> for many threads, with open watches, remembered tokens, and prepared answers.</summary>
internal sealed class LiveGroup : IReplicatedGroup
{
    private readonly DirectGroup _direct = new();
    private readonly Lock _lock = new();
    private readonly List<Channel<GroupEvent>> _watchers = [];
    private readonly Dictionary<string, (byte[] Command, GroupReply Reply)> _tokens = [];

    public GroupId Id => _direct.Id;

    /// <summary>The answers to the next requests, instead of the machine's.</summary>
    public Queue<GroupReply> Canned { get; } = [];

    /// <summary>Thrown by every write.</summary>
    public Exception? Failure { get; set; }

    /// <summary>Changes up to here are no longer held.</summary>
    public long Compacted { get; set; }

    public List<string> Tokens { get; } = [];

    public ReadMode LastMode => _direct.Mode;

    public int Submitted { get; private set; }

    public int Watchers
    {
        get
        {
            lock (_lock)
                return _watchers.Count;
        }
    }

    public long Index => _direct.Index;

    public async Task<GroupReply> TrySubmitAsync(
        ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        await Task.Yield();
        lock (_lock)
        {
            Submitted++;
            if (Failure is not null)
                throw Failure;
            if (Canned.TryDequeue(out var canned))
                return canned;
            var name = System.Text.Encoding.UTF8.GetString(token.Span);
            if (name.Length > 0)
                Tokens.Add(name);
            if (_tokens.TryGetValue(name, out var known))
                return known.Command.AsSpan().SequenceEqual(command.Span) ? known.Reply : new GroupReply(Outcome.TokenReused, default, 0, TimeSpan.Zero, "the token was used with another command");
            var before = _direct.Events.Count;
            var reply = _direct.TrySubmitAsync(command, token, timeout).Result;
            if (name.Length > 0)
                _tokens.Add(name, (command.ToArray(), reply));
            foreach (var change in _direct.Events.Skip(before))
                _watchers.ForEach(watcher => watcher.Writer.TryWrite(change));
            return reply;
        }
    }

    public async Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        await Task.Yield();
        lock (_lock)
        {
            if (Canned.TryDequeue(out var canned))
                return canned;
            var reply = _direct.TryQueryAsync(query, mode, timeout).Result;
            return mode is ReadMode.Stale ? reply with { Age = TimeSpan.FromMilliseconds(12) } : reply;
        }
    }

    public async IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.Yield();
        var watcher = Channel.CreateUnbounded<GroupEvent>();
        lock (_lock)
        {
            if (after < Compacted)
                throw new CompactedException(Compacted);
            foreach (var change in _direct.Events.Where(change => change.Index > (after ?? Index)))
                watcher.Writer.TryWrite(change);
            _watchers.Add(watcher);
        }

        try
        {
            await foreach (var change in watcher.Reader.ReadAllAsync(cancellation))
            {
                if (change.Key.Span.StartsWith(prefix.Span))
                    yield return change;
            }
        }
        finally
        {
            lock (_lock)
                _watchers.Remove(watcher);
        }
    }

    /// <summary>Ends all watches with <paramref name="reason"/>, or as if the replica had stopped.</summary>
    public void EndWatches(Exception? reason = null)
    {
        lock (_lock)
        {
            _watchers.ForEach(watcher => watcher.Writer.TryComplete(reason));
            _watchers.Clear();
        }
    }
}
