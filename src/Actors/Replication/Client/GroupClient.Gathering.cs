using Akka.Actor;

namespace Actors.Replication.Client;

/// <summary>Decides which calls travel together. Reads and writes never wait for each other.</summary>
internal sealed partial class GroupClient
{
    private const int MinFullBatch = 16;
    private const int MaxFullBatch = 256;

    /// <summary>A shard needs no small halves: the other shards keep the processors busy while it syncs.</summary>
    private const int MinFullBatchOfShard = 128;

    /// <summary>A read that takes longer may be waiting for the disk, so new reads do not wait for it.</summary>
    private static readonly TimeSpan QuickRead = TimeSpan.FromMilliseconds(2);

    private readonly OpenMessages _openWrites = new();
    private readonly OpenMessages _openReads = new();
    private readonly List<Call> _newReads = [];
    private bool? _isShard;
    private IActorRef? _echo;
    private bool _awaitsCallers;
    private bool _syncsSlowly;      // according to the group's last answer

    private bool IsShard => _isShard ??= GroupDescriptor.FromName(_group).Kind is GroupKind.Shard;

    private int OpenCount => _openWrites.Count + _openReads.Count;

    /// <summary>False while new writes wait for the next answer, or for the callers of the last one.</summary>
    private bool MaySendWrites
    {
        get
        {
            var awaitsAnswer = _openWrites is { Count: > 0, HasFar: false };
            var areEnough = _syncsSlowly && _queue.Count >= SlowSyncBatch.For(_openWrites.Busiest);
            return _queue.Count > 0 && MaySend(_queue.Count, _openWrites, awaitsAnswer && !areEnough);
        }
    }

    /// <summary>As <see cref="MaySendWrites"/>.</summary>
    private bool MaySendReads =>
        _newReads.Count > 0 && MaySend(_newReads.Count, _openReads, !_openReads.HasFar && _openReads.HasOpenSince(Now - QuickRead));

    private OpenMessages OpenOf(Call call) => call.IsOrdered || call.Kind is RequestKind.Register ? _openWrites : _openReads;

    // A full batch never waits. So the calls travel in two halves: the processors work on one while the disks sync the other.
    private bool MaySend(int calls, OpenMessages open, bool awaitsAnswer)
    {
        var fullBatch = Math.Clamp(open.Busiest / 2, IsShard ? MinFullBatchOfShard : MinFullBatch, MaxFullBatch);
        return calls >= fullBatch || !(awaitsAnswer || _awaitsCallers);
    }

    /// <summary>Lets the callers that were just answered call again. Otherwise the first of them would travel alone.</summary>
    /// <remarks>The echo waits in the thread pool behind them. If the pool is stuck, the next tick ends the wait.</remarks>
    private void AwaitCallers(IReadOnlyList<Reply> answered)
    {
        if (answered.Count < 2 || _awaitsCallers)
            return;
        var areSlowWrites = _syncsSlowly && answered[0].Kind is RequestKind.Command;
        var isIdleShard = IsShard && OpenCount == 0;
        if (!areSlowWrites && !isIdleShard)
            return;
        _awaitsCallers = true;
        (_echo ??= Context.ActorOf(Akka.Actor.Props.Create<Echo>(), "echo")).Tell(CallersRan.Instance, Self);
        TickWhileBusy();
    }

    private void OnCallersRan()
    {
        if (!_awaitsCallers)
            return;
        _awaitsCallers = false;
        PumpSoon();
    }

    private sealed class CallersRan : INoSerializationVerificationNeeded
    {
        public static readonly CallersRan Instance = new();
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is CallersRan)
                Sender.Tell(message);
        }
    }
}
