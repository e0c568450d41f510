using Akka.Actor;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>Lets the inbox take its turn among the requests.</summary>
internal sealed class InboxStep : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    public static readonly InboxStep Instance = new();
}

/// <summary>The actor of an <see cref="Entity{TState}"/>. It runs one request or one step of the inbox at a time.</summary>
internal sealed class EntityActor(StoredEntity entity, EntityQueue queue) : UntypedActor, IWithUnboundedStash
{
    private readonly InboxRunner _inbox = new(entity, entity.Host.Inboxes, queue.Self);
    private IActorRef? _waker;
    private bool _isStepDue;
    private WaitingTells? _tells;

    public IStash Stash { get; set; } = null!;

    public EntityAdmission Admission { get; } = new(entity.Name, entity.Host.System.Scheduler);

    /// <summary>True while a task uses the entity.</summary>
    public bool IsBusy { get; private set; }

    private RequestRunner Requests => field ??= new RequestRunner(entity, _inbox);

    private WaitingTells Tells => _tells ??= new WaitingTells(entity);

    private bool IsCutOffTell => Sender is not AskSender && Requests.Origin is { WasCutOff: true } && queue.IsShuttingDown;

    /// <summary>True while a request would pass <c>Tell</c>s in the inbox.</summary>
    private bool HoldsRequests => _tells is { HaveMoved: true } || _inbox.HoldsRequests;

    /// <summary>Ends the wait for the running handler, so that its <c>Tell</c> and the later ones can move in time.</summary>
    public void Interrupt() => entity.Origin?.Interrupt();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WakeEntity:
                AnswerWaker(next: Sender);
                _inbox.Wake();
                PlanStep();
                break;
            case Finished finished:
                IsBusy = false;
                Finish(finished.Message, finished.Answer);
                break;
            case not null when IsBusy:
                if (message is EntityRequest { Callers: { } waiters })
                    entity.Origin?.AddWaiters(waiters);
                Stash.Stash();
                break;
            case InboxStep:
                Follow(message, WithoutAnswerAsync(_inbox.StepAsync()));
                break;
            case not null when HoldsRequests:
                Stash.Stash();
                Continue();
                break;
            case EntityRequest request when !Admission.TryStart(request, Sender):
                Continue();
                break;
            case not null:
                Follow(message, Requests.RunAsync(message, Sender));
                break;
        }
    }

    private static async Task ReportAsync(ValueTask<EntityAnswer?> work, object message, IActorRef self, IActorRef sender) =>
        self.Tell(new Finished(message, await work.ConfigureAwait(false)), sender);

    private static async ValueTask<EntityAnswer?> WithoutAnswerAsync(ValueTask work)
    {
        await work.ConfigureAwait(false);
        return null;
    }

    private void Follow(object message, ValueTask<EntityAnswer?> work)
    {
        IsBusy = !work.IsCompleted;
        if (IsBusy)
            _ = ReportAsync(work, message, Self, Sender);
        else
            Finish(message, work.Result);
    }

    private void Finish(object message, EntityAnswer? answer)
    {
        if (message is InboxStep or WaitingTells)
            _isStepDue = false;
        else if (answer is null)
            RunAgainLater(message);
        else if (message is EntityRequest)
            Sender.Tell(answer, ActorRefs.NoSender);
        else if (IsCutOffTell)
            MoveLater(message);
        else
            AnswerPlainly(message, answer);
        Continue();
    }

    private void MoveLater(object tell)
    {
        Tells.NoteCutOff(Requests.Origin!.Request);
        RunAgainLater(tell);
    }

    private void RunAgainLater(object request)
    {
        Stash.Prepend([new Envelope(request, Sender)]);
        if (HoldsRequests)
            _isStepDue = false;     // that step may wait in the stash, behind this request
    }

    private void Continue()
    {
        var mustMove = queue.StopDuration > WaitingTells.Grace || _tells is { WasCutOff: true };
        if (mustMove && Tells.TryTake(Stash, HoldsRequests))
        {
            Follow(Tells, WithoutAnswerAsync(Tells.StoreAsync()));
            return;
        }

        if (Stash.NonEmpty && !HoldsRequests)
            Stash.Unstash();
        PlanStep();
    }

    private void AnswerPlainly(object request, EntityAnswer answer)
    {
        var hasReply = Sender is AskSender || (!answer.Payload.IsEmpty && !Sender.Equals(Context.System.DeadLetters));
        if (answer.Kind is not AnswerKind.Replied)
            Fail(answer.FailureOf(entity.Name, request));
        else if (hasReply)
            Sender.Tell(entity.Host.Messages.Read(answer.Payload));

        void Fail(Exception failure)
        {
            if (Sender is AskSender)
                Sender.Tell(new Status.Failure(failure));
            else
                entity.Host.Log.Warning("a Tell of {0} to {1} has failed: {2}", request.GetType().Name, entity.Name, answer.Reason);
        }
    }

    // The step goes behind the waiting requests. At a hand-off, the inbox is left to the next instance.
    private void PlanStep()
    {
        if (IsBusy || _isStepDue)
            return;
        var isAwaited = _inbox.HoldsRequests && Stash.NonEmpty;
        _isStepDue = _inbox.HasWork && (isAwaited || !queue.IsStopping);
        if (_isStepDue)
            Self.Tell(InboxStep.Instance, ActorRefs.NoSender);
        else
            AnswerWaker(next: null);
    }

    private void AnswerWaker(IActorRef? next)
    {
        _waker?.Tell(EntityAnswer.Of(AnswerKind.Replied), ActorRefs.NoSender);
        _waker = next;
    }

    private sealed record Finished(object Message, EntityAnswer? Answer) : INoSerializationVerificationNeeded;
}
