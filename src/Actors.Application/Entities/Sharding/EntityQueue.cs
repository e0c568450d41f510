using Actors.Calls;
using Actors.EntityRuntime;
using Actors.Persistence;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Cluster.Sharding;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Akka.Event;

namespace Actors;

/// <summary>Stands between an entity's mailbox and its actor. It takes the stop message, and gives each ask its own sender.</summary>
/// <remarks>The dispatcher takes a message only when the one before is done, so the queue may look at the actor then.</remarks>
internal sealed class EntityQueue(IMessageQueue inner, IActorRef self, EntityType type, string id)
    : IMessageQueue, IQueueWrapper, IPassivatable, IUnboundedDequeBasedMessageQueueSemantics
{
    private readonly OpenAsks _asks = new();
    private readonly IdleQueue? _shard = type.Shortcut is null ? null : IdleQueue.Of(((IInternalActorRef)self).Parent);
    private GracefulStop? _stop;
    private volatile bool _isToldToStop;
    private long _lastUse = type.Scheduler.MonotonicClock.Ticks;

    /// <summary>Such as <c>Cart 'ann'</c>.</summary>
    public string Entity => type.NameOf(id);

    public IActorRef Self => self;

    /// <summary>The current instance.</summary>
    public ActorBase? Actor { get; set; }

    public EntityFailures Failures { get; } = new((IInternalActorRef)self);

    public PortableReplies Replies => type.Replies;

    public bool IsStopping => _stop is not null;

    /// <summary>How long the entity has been stopping; usually zero.</summary>
    public TimeSpan StopDuration => _stop is null ? TimeSpan.Zero : Now - _stop.Start;

    public bool IsShuttingDown => type.IsShuttingDown;

    public IMessageQueue Inner => inner;

    public bool HasMessages => inner.HasMessages || Failures.IsDue;

    public int Count => inner.Count;

    public TimeSpan LastUse => TimeSpan.FromTicks(Volatile.Read(ref _lastUse));

    public TimeSpan? IdleTime => type.IdleTime;

    /// <summary>An ordinary actor would lose its timers.</summary>
    public bool CanGiveWay => Actor is EntityActor { IsInUse: false } && !HasMessages;

    private IActorRef Shard => ((IInternalActorRef)self).Parent;

    private TimeSpan Now => type.Scheduler.MonotonicClock;

    /// <summary>Null for an actor that is no entity.</summary>
    public static EntityQueue? Of(ActorCell? actor) => MailboxQueues.Find<EntityQueue>(actor?.Mailbox);

    // The application's own stop message is only for its idle time.
    public void Passivate()
    {
        var isExpired = Now - LastUse > IdleTime;
        Shard.Tell(new Passivate(isExpired ? type.StopMessage : StopEntity.Request), self);
    }

    /// <summary>False when the shard may have an earlier message for this entity: in its mailbox, or in the buffer of a stop.</summary>
    public bool TryPassShard(object message, IActorRef sender)
    {
        if (_shard is not { IsIdle: true } || _isToldToStop)
            return false;
        Volatile.Write(ref _lastUse, Now.Ticks);
        self.Tell(message, sender);
        return true;
    }

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (envelope.Message is StopEntity || envelope.Message == type.StopMessage)
            _isToldToStop = true;
        if (ReferenceEquals(InternalCurrentActorCellKeeper.Current?.Self, Shard))
            Volatile.Write(ref _lastUse, Now.Ticks);
        NoteRouted(envelope);
        if (Actor is not EntityActor entity || entity.Admission.TryAdmit(envelope))
            inner.Enqueue(receiver, envelope);
    }

    public void EnqueueFirst(Envelope envelope) => ((IDequeBasedMessageQueueSemantics)inner).EnqueueFirst(envelope);

    public bool TryDequeue(out Envelope envelope)
    {
        if (Failures.IsDue)
            Failures.ReportDue();
        while (inner.TryDequeue(out envelope))
        {
            if (envelope.Message is EntityMessage && Actor is not EntityActor)
            {
                envelope.Sender.Tell(EntityAnswer.Of(AnswerKind.NotAnEntity), ActorRefs.NoSender);
                continue;
            }

            if (envelope.Message is not StopEntity stop)
            {
                envelope = WithAskSender(envelope, reachesActor: true);
                Failures.Watch(envelope);
                return true;
            }

            if (MayStop(stop))
            {
                envelope = new Envelope(PoisonPill.Instance, envelope.Sender);
                return true;
            }
        }

        return false;
    }

    // The actor has put its stashes back into the mailbox.
    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        _isToldToStop = true;
        type.Shortcut?.Remove(id, this);
        var left = new UnboundedMessageQueue();
        inner.CleanUp(owner, left);
        List<Envelope> dropped = [];
        while (left.TryDequeue(out var envelope))
            dropped.Add(WithAskSender(envelope, reachesActor: false));

        WarnOfLostTells(dropped);
        Actor = null;
        type.Passivator?.Remove(this);
        Failures.OfStop([.. dropped.Select(envelope => envelope.Sender).OfType<AskSender>()]);
        dropped.ForEach(envelope => deadletters.Enqueue(owner, envelope));
    }

    // An actor that stops itself leaves dead letters, as anywhere in Akka.
    private void WarnOfLostTells(List<Envelope> dropped)
    {
        var wasToldToStop = IsStopping || dropped.Exists(envelope => envelope.Message is StopEntity);
        var tells = dropped.Count(each => each is { Sender: not AskSender, Message: not (IDeadLetterSuppression or IAutoReceivedMessage) });
        if (wasToldToStop && tells > 0)
            type.Log.Warning("{0} is stopped before it has handled {1} messages, which are lost: use Ask or Send", Entity, tells);
    }

    private static void NoteRouted(Envelope envelope) => (envelope.Sender as IOpenCall)?.Ticket?.OnAnswer(replyBytes: null);

    private Envelope WithAskSender(Envelope envelope, bool reachesActor)
    {
        var isKnown = envelope.Sender is AskSender known && known.Owner == this;
        if (isKnown || !AskSender.IsAsk(envelope.Sender) || envelope.Message is IAutoReceivedMessage)
            return envelope;
        NoteRouted(envelope);       // the first messages come before this queue
        var ask = new AskSender(envelope.Sender, envelope.Message, this, _asks.Add(Now)) { HasReachedActor = reachesActor };
        return new Envelope(envelope.Message, ask);
    }

    private bool MayStop(StopEntity message)
    {
        var isSecondRequest = message == StopEntity.Request && _stop is not null;
        if (isSecondRequest)
            return false;

        _stop ??= new GracefulStop(type.HandOffTime) { Start = Now };
        var work = inner.Count + GracefulStop.WorkInside(Actor) + _asks.CountAt(Now);
        if (work == 0)
            return true;
        if (_stop.HasStalled(work, Now))
        {
            type.Log.Warning("{0} is stopped with unfinished commands, because it has made no progress for {1}", Entity, type.HandOffTime);
            return true;
        }

        if (StopDuration > WaitingTells.HandlerLimit && type.IsShuttingDown)
            (Actor as EntityActor)?.Interrupt();
        type.Scheduler.Advanced.ScheduleOnce(GracefulStop.CheckInterval, () => self.Tell(StopEntity.Check, ActorRefs.NoSender));
        return false;
    }
}
