using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Typed;

namespace Actors.Benchmarks.Once;

/// <summary>A leader's log and the appliers of three replicas, on one thread and without a network or disk.</summary>
internal sealed class ThreeAppliers
{
    private const int Batch = 20;

    private static readonly Epoch Epoch = new(1);
    private static readonly GroupId Group = new("purchases");

    private readonly ReplicatedLog _log;
    private readonly Applier[] _appliers;
    private readonly LookAhead? _lookAhead;
    private readonly LogPosition _session;
    private long _sequence;

    public ThreeAppliers(bool once, IStore store, RunningCalls calls, int level = GroupLevel.Newest)
    {
        var keys = new GroupKeys(Group);
        _log = new ReplicatedLog(store, keys, 64 << 10, long.MaxValue);
        _appliers = [NewApplier(), NewApplier(), NewApplier()];
        var guard = new CallGuard(calls, _appliers[0], typeof(Purchases));
        _lookAhead = once ? new LookAhead(_appliers[0], _log, () => new Purchases(once), guard, Timing.SystemClock.Instance) : null;
        var terms = new GroupTerms(level, new GroupLimits(1, 1, 1, 1), 1) { OnceFrom = once ? 1 : 0 };
        _log.Append(Epoch, 1, new EntryDraft(EntryKind.Terms, default, 0, 0, default, terms.Encode()));
        _session = _log.Append(Epoch, 1, new EntryDraft(EntryKind.Register, default, 0, 0, default, default)).Position;
        Commit();

        Applier NewApplier() => new(new Purchases(once), new StateSpace(store, keys.State(0)), eventsKept: 1) { Group = Group };
    }

    /// <summary>The processor time of one command, in microseconds.</summary>
    public double Measure(int commands, int lines, bool isImmutable = false)
    {
        var requests = Enumerable.Range(0, Batch)
            .Select(number => new ChangePurchase(number, lines, isImmutable))
            .Select(byte[] (command) => [(byte)TypedRequest.Command, .. JsonCodec.Default.Encode(command)])
            .ToList();
        var before = Environment.CpuUsage.TotalTime;
        for (var done = 0; done < commands; done += Batch)
        {
            foreach (var request in requests)
            {
                var draft = new EntryDraft(EntryKind.Command, _session, ++_sequence, _sequence, default, request);
                _ = _lookAhead?.Append(Epoch, 1, draft) ?? _log.Append(Epoch, 1, draft);
            }

            Commit();
        }

        return (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / commands;
    }

    private void Commit()
    {
        foreach (var applier in _appliers)
        {
            while (applier.Position.Index < _log.Last.Index)
            {
                if (applier.Apply(_log.Read(applier.Position.Index + 1)) is { Outcome: not Outcome.Ok } refusal)
                    throw new BenchmarkException(refusal.Error);
            }
        }

        _lookAhead?.OnApplied();
        _log.TakeWrites(_log.Last.Index);
        _log.Synced(_log.Last.Index);
    }
}
