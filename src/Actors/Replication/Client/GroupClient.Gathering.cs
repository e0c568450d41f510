using Akka.Actor;

namespace Actors.Replication.Client;

/// <summary>Decides which calls travel together. Each message costs the group a sync on every member.</summary>
internal sealed partial class GroupClient
{
    private const int MinFullBatch = 16;
    private const int MaxFullBatch = 256;

    /// <summary>A shard needs no small halves: the other shards keep the processors busy while it syncs.</summary>
    private const int MinFullBatchOfShard = 128;

    private bool? _isShard;
    private IActorRef? _echo;
    private bool _awaitsCallers;

    private bool IsShard => _isShard ??= GroupDescriptor.FromName(_group).Kind is GroupKind.Shard;

    /// <summary>With this many requests, a message is sent without waiting for answers.</summary>
    /// <remarks>So the calls travel in two halves. The processors work on one half while the disks sync the other half.</remarks>
    private int FullBatch => Math.Clamp(_busiest / 2, IsShard ? MinFullBatchOfShard : MinFullBatch, MaxFullBatch);

    /// <summary>True while new requests wait for the next answer, or for the callers of the last one.</summary>
    private bool IsGathering =>
        (_unanswered.Count > 0 || _awaitsCallers) && _queue.Count + _toSend.Count < FullBatch && !_unanswered.ContainsKey(_lastFar);

    /// <summary>Lets the callers that were just answered call again. Otherwise the first of them would travel alone.</summary>
    /// <remarks>The echo waits in the thread pool behind them. If the pool is stuck, the next tick ends the wait.</remarks>
    private void AwaitCallers(int answered)
    {
        if (!IsShard || answered < 2 || _unanswered.Count > 0 || _awaitsCallers)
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
        if (_queue.Count > 0 || _toSend.Count > 0)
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
