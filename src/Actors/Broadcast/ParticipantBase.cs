using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>The side of every participant that faces the application: its identity, requests, deliveries and listeners.</summary>
internal abstract class ParticipantBase : UntypedActor, IWithTimers
{
    private readonly KeyValuePair<string, object?> _groupTag;
    private readonly Dictionary<MessageId, BroadcastRequest> _pending = [];     // own messages that are not delivered here yet
    private readonly Lives _lives;
    private readonly TimeSpan _startedAt;
    private readonly long _bufferBytes;
    private long _pendingBytes;
    private bool _flushQueued;

    protected ParticipantBase(BroadcastEnvironment environment, BroadcastSettings settings, Lives lives)
    {
        (Environment, Settings) = (environment, settings);
        _lives = lives;
        Id = new ParticipantId(environment.Node, lives.Next());
        Random = new Random(environment.Seed);
        Log = Context.GetLogger();
        var run = settings.Spec.OrderedBy is Orderer.Log ? 0 : BroadcastCursor.RunOf(Id);
        _bufferBytes = environment.BufferBytesOf(settings);
        Deliveries = new DeliveredLog(settings.DeliveredKept, _bufferBytes, Id, run, environment.CounterOf(settings.Id));
        Early = new EarlyBroadcasts(settings, _bufferBytes);
        _startedAt = Now;
        _groupTag = new KeyValuePair<string, object?>("group", settings.Id.Value);
        BroadcastMetrics.Begin(_groupTag);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected BroadcastEnvironment Environment { get; }

    protected BroadcastSettings Settings { get; }

    /// <summary>The id of this incarnation.</summary>
    protected ParticipantId Id { get; }

    protected Random Random { get; }

    protected ILoggingAdapter Log { get; }

    protected TimeSpan Now => Environment.Clock.Elapsed;

    /// <summary>How many own messages are not delivered here yet.</summary>
    protected int Pending => _pending.Count;

    protected DeliveredLog Deliveries { get; }

    protected EarlyBroadcasts Early { get; }

    /// <summary>The members, as this participant knows them.</summary>
    protected abstract BroadcastView KnownView { get; }

    /// <summary>True while this node is not a member, and so must not broadcast.</summary>
    protected virtual bool IsOutside => false;

    /// <summary>In a group of all nodes: true at the end of this node's decommission, when it must send nothing more.</summary>
    protected bool IsLeaving { get; set; }

    protected override void PostStop()
    {
        GiveUpPending();
        Early.RefuseAll();
    }

    protected override void PreRestart(Exception reason, object message)
    {
        Deliveries.EndFor(Self);
        base.PreRestart(reason, message);
    }

    protected sealed override void OnReceive(object message)
    {
        switch (message)
        {
            case BroadcastRequest m: OnRequest(m); break;
            case Listen m: OnListen(m); break;
            case ListenerDone: OnListenerDone(); break;
            case AskMembers m: m.Answer(KnownView); break;
            case ChangeMembers m when Settings.AllNodes: m.Done($"'{Settings.Id}' has all nodes: start or decommission the node"); break;
            case ChangeMembers m when Settings.MayJoin is null: m.Done($"the members of '{Settings.Id}' are fixed: it is not configured with views = agreed"); break;
            case FlushNow: OnFlushNow(); break;
            default: Handle(message); break;
        }
    }

    /// <summary>Handles the messages and timers of the protocol.</summary>
    protected abstract void Handle(object message);

    /// <summary>Accepts a message of this node. It is sent and delivered later.</summary>
    /// <returns>The id of the message. Null when too many messages are on their way.</returns>
    protected abstract MessageId? Broadcast(ReadOnlyMemory<byte> payload);

    /// <summary>Sends everything that has queued up.</summary>
    protected abstract void Flush();

    /// <summary>Adds a listener.</summary>
    protected virtual void OnListen(Listen m) => Deliveries.Add(m);

    /// <summary>See <see cref="ListenerDone"/>.</summary>
    protected virtual void OnListenerDone()
    {
    }

    /// <summary>Sends the broadcasts that have waited for this node to join.</summary>
    protected void SendEarlyBroadcasts()
    {
        while (!IsOutside && Early.TakeNext() is { } request)
            OnRequest(request);
    }

    /// <summary>Plans a flush. All messages that queue up until then travel together.</summary>
    protected void QueueFlush(TimeSpan delay)
    {
        if (_flushQueued)
            return;
        _flushQueued = true;
        if (delay == TimeSpan.Zero)
            Self.Tell(FlushNow.Instance);
        else
            Timers.StartSingleTimer(FlushNow.Instance, FlushNow.Instance, delay);
    }

    /// <summary>Plans a <see cref="RepairTick"/>, unless one is planned.</summary>
    protected void PlanRepair()
    {
        if (!Timers.IsTimerActive(RepairTick.Instance))
            Timers.StartSingleTimer(RepairTick.Instance, RepairTick.Instance, RepairSchedule.Tick(Settings));
    }

    protected virtual void Deliver(Item item)
    {
        BroadcastMetrics.Delivered.Add(1, _groupTag);
        Deliveries.Add(item.Id, item.Payload);
        Settle(item.Id);
    }

    /// <summary>This member, or all others, have delivered an own message: completes its request.</summary>
    protected void Settle(MessageId id)
    {
        if (!_pending.Remove(id, out var request))
            return;
        _pendingBytes -= request.Payload.Length;
        request.Done(BroadcastResult.Delivered, id);
    }

    protected void GiveUpPending()
    {
        foreach (var (id, request) in _pending)
            request.Done(BroadcastResult.Unknown, id);
        _pending.Clear();
        _pendingBytes = 0;
    }

    /// <summary>Tells listeners that messages are missing here. <paramref name="at"/>: the position of this marker. Null for the next position.</summary>
    protected void Miss(ParticipantId origin, long upTo, long missed, long? at = null)
    {
        // The others keep messages for a member for the stability timeout. So what they have forgotten sooner was sent before it started.
        var isBeforeStart = missed == upTo && Now - _startedAt < Settings.StabilityTimeout;
        if (isBeforeStart)
        {
            Log.Info("[{0}] this member starts after {1} earlier messages, which the others no longer keep", Settings.Id, missed);
        }
        else
        {
            BroadcastMetrics.Missed.Add(missed, _groupTag);
            Log.Warning(
                "[{0}] this member misses {1} messages of {2} up to number {3}: it came late, was away for longer than "
                + "stability-timeout, or all members that had them crashed", Settings.Id, missed, origin, upTo);
        }

        if (at is { } position)
            Deliveries.GoOnAfter(position - 1);
        Deliveries.Add(new MessageId(origin, upTo), default, missed);
    }

    /// <summary>Refuses a message: counts it by reason, and logs it at debug level.</summary>
    protected void Refuse(string reason, object what) => CountRefused(Settings.Id, reason, Log, what);

    internal static void CountRefused(GroupId group, string reason, ILoggingAdapter log, object what)
    {
        BroadcastMetrics.Refused(group, reason);
        if (log.IsDebugEnabled)
            log.Debug("[{0}] refused, {1}: {2}", group, reason, what);
    }

    protected void CountDuplicate() => BroadcastMetrics.Duplicates.Add(1, _groupTag);

    /// <summary>Restarts this participant with a higher incarnation when another member knows a later one.</summary>
    /// <exception cref="EarlierLifeException">Another member knows a later incarnation.</exception>
    protected void RequireLatest(ParticipantId known)
    {
        if (known.Node != Id.Node || known.Incarnation <= Id.Incarnation)
            return;
        _lives.Heard(known.Incarnation);
        throw new EarlierLifeException(Id, known);
    }

    private void OnRequest(BroadcastRequest m)
    {
        if (Settings.AllNodes ? IsLeaving : IsOutside)
        {
            Refuse("not a member", Id);
            m.Done(BroadcastResult.NotAMember, default);
            return;
        }

        if (m.Payload.Length > Settings.MaxMessageBytes)
        {
            Refuse("too long", m.Payload.Length);
            m.Done(BroadcastResult.TooLong, default);
            return;
        }

        if (IsOutside)
        {
            Early.Add(m, Now);
            return;
        }

        var isFull = Pending >= Settings.Window || _pendingBytes + m.Payload.Length > _bufferBytes;
        if (isFull || Broadcast(m.Payload) is not { } id)
        {
            Refuse("overloaded", Id);
            m.Done(BroadcastResult.Overloaded, default);
            return;
        }

        _pending.Add(id, m);
        _pendingBytes += m.Payload.Length;
    }

    private void OnFlushNow()
    {
        _flushQueued = false;
        Flush();
    }

    protected sealed class DigestTick : INoSerializationVerificationNeeded
    {
        public static readonly DigestTick Instance = new();
    }

    protected sealed class RepairTick : INoSerializationVerificationNeeded
    {
        public static readonly RepairTick Instance = new();
    }

    private sealed class FlushNow : INoSerializationVerificationNeeded
    {
        public static readonly FlushNow Instance = new();
    }
}
