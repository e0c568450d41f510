using Akka.Actor;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>The actor of an <see cref="Entity{TState}"/>. It runs one request or one step of the inbox at a time.</summary>
internal sealed class EntityActor(StoredEntity entity, EntityQueue queue) : UntypedActor, IWithUnboundedStash
{
    private readonly RequestRunner _requests = new(entity);
    private readonly InboxRunner _inbox = new(entity, InboxGuard.Of(entity.Host.System), queue.Self);
    private IActorRef? _waker;
    private bool _isStepDue;

    public IStash Stash { get; set; } = null!;

    public EntityAdmission Admission { get; } = new(entity.Name, entity.Host.System.Scheduler);

    /// <summary>True while a task uses the entity.</summary>
    public bool IsBusy { get; private set; }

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
                Follow(message, StepAsync());
                break;
            case EntityRequest request when !Admission.TryStart(request, Sender):
                Stash.Unstash();
                PlanStep();
                break;
            case not null:
                Follow(message, _requests.RunAsync(message, Sender));
                break;
        }
    }

    private static async Task ReportAsync(ValueTask<EntityAnswer?> work, object message, IActorRef self, IActorRef sender) =>
        self.Tell(new Finished(message, await work.ConfigureAwait(false)), sender);

    private void Follow(object message, ValueTask<EntityAnswer?> work)
    {
        IsBusy = !work.IsCompleted;
        if (IsBusy)
            _ = ReportAsync(work, message, Self, Sender);
        else
            Finish(message, work.Result);
    }

    private async ValueTask<EntityAnswer?> StepAsync()
    {
        await _inbox.StepAsync().ConfigureAwait(false);
        return null;
    }

    private void Finish(object message, EntityAnswer? answer)
    {
        if (message is InboxStep)
            _isStepDue = false;
        else if (answer is null)
            Stash.Prepend([new Envelope(message, Sender)]);
        else if (message is EntityRequest)
            Sender.Tell(answer, ActorRefs.NoSender);
        else
            AnswerPlainly(message, answer);
        if (Stash.NonEmpty)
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
        _isStepDue = _inbox.HasWork && !queue.IsStopping;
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

    private sealed class InboxStep : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static readonly InboxStep Instance = new();
    }
}
