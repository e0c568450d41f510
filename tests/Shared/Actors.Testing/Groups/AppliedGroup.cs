using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using static Actors.Testing.Entries;

namespace Actors.Testing;

/// <summary>A group with one member, whose entries are applied at once, with their sessions and tokens.</summary>
/// <remarks>Watches run on other threads than their test, so each request takes a lock.</remarks>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The store is in memory.")]
internal sealed class AppliedGroup : IReplicatedGroup
{
    private readonly Lock _lock = new();
    private readonly CachingStore _store = new();
    private readonly Applier _applier;
    private readonly StateSpace _space;
    private readonly LogPosition _session;
    private readonly List<byte[]> _commands = [];
    private LogEntry _last;
    private long _sequence;

    public AppliedGroup(IStateMachine machine)
    {
        _space = new StateSpace(_store, Keys.State(0));
        _applier = new Applier(machine, _space, eventsKept: 10_000);
        _applier.Apply(_last = LogEntry.Create(new LogPosition(new Epoch(1), 1), default, 1, new EntryDraft(EntryKind.View, default, 0, 0, default, new ViewRecord(View("n1"), CommitRule.All, Limits).Encode())));
        Append(new EntryDraft(EntryKind.Register, default, 0, 0, default, default));
        _session = _last.Position;
    }

    public GroupId Id { get; } = new("shard");

    /// <summary>The log time from one entry to the next.</summary>
    public TimeSpan Step { get; set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>True gives each command a wall time that equals its log time.</summary>
    public bool HasWallTime { get; init; }

    /// <summary>True lets each query that can have a prefetch find all rows in the store, and none in its cache.</summary>
    public bool IsCold { get; set; }

    /// <summary>True lets a cold query find what the one before has read ahead.</summary>
    public bool ReadsAhead { get; set; }

    /// <summary>The rows that prefetches have read.</summary>
    public int PrefetchedRows { get; private set; }

    /// <summary>The rows that queries have read although they had a prefetch.</summary>
    public int MissedRows { get; private set; }

    /// <summary>The changes that were published.</summary>
    public IReadOnlyList<GroupEvent> Changes => Locked(() => _applier.Events.After(0, default));

    /// <summary>The keys of the state, which begin with their places.</summary>
    public IReadOnlyList<byte[]> Places => [.. State.Select(pair => pair.Key)];

    public IEnumerable<KeyValuePair<byte[], byte[]>> State => Locked(() => _space.Scan([], null).ToList());

    /// <summary>The commands that were submitted, in their order.</summary>
    public IReadOnlyList<byte[]> Commands => _commands;

    public Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) => Locked(() =>
    {
        _commands.Add(command.ToArray());
        var draft = new EntryDraft(EntryKind.Command, _session, ++_sequence, _sequence, token, command);
        return Task.FromResult(Reply(Append(draft with { WallTime = HasWallTime ? _last.Timestamp + (long)Step.TotalMilliseconds : 0 })));
    });

    public GroupReply Operate(Operation operation) =>
        Locked(() => Reply(Append(new EntryDraft(EntryKind.Operation, _session, ++_sequence, _sequence, default, operation.Encode()))));

    public Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
        => Task.FromResult(Locked(() => Reply(IsCold ? QueryCold(query) : _applier.Query(query))));

    /// <summary>All nodes know a higher level of the state machine. Sessions then last for a century.</summary>
    public void RaiseLevel(int machineLevel, int level = GroupLevel.Newest) => Locked(() =>
    {
        var terms = new GroupTerms(level, Limits with { SessionTimeoutMs = 36_500 * TimeSpan.MillisecondsPerDay }, 1 << 20)
        {
            MachineLevel = machineLevel,
        };
        return Append(new EntryDraft(EntryKind.Terms, default, 0, 0, default, terms.Encode()));
    });

    /// <summary>An operator accepts the loss of all later entries. The group is still at the first level. A new shard stays there until all its members have answered.</summary>
    public void AcceptLoss() => Locked(() =>
    {
        var at = new LogPosition(_last.Epoch, _last.Index + 1);
        return Append(new EntryDraft(EntryKind.View, default, 0, 0, default, (new ViewRecord(View("n1"), CommitRule.All, Limits) with { Losses = [new Loss(at, 0)] }).Encode()));
    });

    public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => WatchWithPositionsAsync(prefix, after, cancellation);

    public async IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var seen = after ?? Locked(() => _applier.Revision);
        if (seen < _applier.Events.CompleteAfter)
            throw new CompactedException(_applier.Events.CompleteAfter);
        for (; ; await Task.Delay(1, cancellation))
        {
            foreach (var change in Locked(() => _applier.Events.After(seen, prefix)))
            {
                seen = change.Index;
                yield return change;
            }
        }
    }

    private Applied QueryCold(ReadOnlyMemory<byte> query)
    {
        if (_applier.Prefetches is not { } machine || machine.ReadsOf(query.Span) is QueryReads.InPlace)
            return _applier.Query(query);
        for (var flush = 0; flush < 2; flush++)     // the last batch stays in memory
        {
            _store.Write(_applier.TakeFlush(), sync: false);
            _applier.Flushed();
        }

        var prefetch = machine.PrefetchOf(query, _space);
        var rows = _space.StoredRows(new ReadTimer(Timing.SystemClock.Instance));
        if (!ReadsAhead)
            _store.EmptyCache();
        var cached = _store.Misses;
        RunWithForks(prefetch, rows);
        var prefetched = _store.Misses;
        _space.IsPrefetched = true;
        var answer = _applier.Query(query);
        _space.IsPrefetched = false;
        PrefetchedRows += prefetched - cached;
        MissedRows += _store.Misses - prefetched;
        foreach (var next in ReadsAhead ? rows.Ahead : [])
            RunWithForks(next, rows with { Forks = [], Ahead = [] });
        return answer;
    }

    private static void RunWithForks(Prefetch prefetch, StoredRows rows)
    {
        prefetch(rows);
        rows.Forks.ForEach(fork => fork(rows));
    }

    private T Locked<T>(Func<T> request)
    {
        lock (_lock)
            return request();
    }

    private Applied Append(EntryDraft draft) => _applier.Apply(_last = LogEntry.Create(new LogPosition(_last.Epoch, _last.Index + 1), _last.Hash, _last.Timestamp + (long)Step.TotalMilliseconds, draft));

    private static GroupReply Reply(in Applied applied) => new(applied.Outcome, applied.Payload, applied.Index, default, applied.Error);
}
