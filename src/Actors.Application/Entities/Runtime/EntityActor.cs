using Actors.Transactions;
using Akka.Actor;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>Lets the inbox take its turn among the requests.</summary>
internal sealed class InboxStep : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    public static readonly InboxStep Instance = new();
}

/// <summary>The actor of an <see cref="Entity{TState}"/>. It runs one request or one step of the inbox at a time.</summary>
internal sealed class EntityActor : UntypedActor, IWithUnboundedStash
{
    private readonly StoredEntity _entity;
    private readonly EntityQueue _queue;
    private readonly InboxRunner _inbox;
    private readonly RequestRunner _requests;
    private EntityTransactions? _transactions;
    private IActorRef? _waker;
    private bool _isStepDue;
    private WaitingTells? _tells;

    public EntityActor(StoredEntity entity, EntityQueue queue)
    {
        _entity = entity;
        _queue = queue;
        Admission = new EntityAdmission(entity.Name, entity.Host.System.Scheduler);
        var transactions = () => Transactions;
        _inbox = new InboxRunner(entity, entity.Host.Inboxes, transactions);
        _requests = new RequestRunner(entity, _inbox, transactions);
    }

    public IStash Stash { get; set; } = null!;

    public EntityAdmission Admission { get; }

    /// <summary>True while a task uses the entity.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>True while a task or a transaction uses the entity.</summary>
    public bool IsInUse => IsBusy || _transactions is { IsHeld: true };

    private EntityTransactions Transactions =>
        _transactions ?? LazyInitializer.EnsureInitialized(ref _transactions, () => new EntityTransactions(_entity, Admission));

    private WaitingTells Tells => _tells ??= new WaitingTells(_entity);

    private bool IsCutOffTell => Sender is not AskSender && _requests.Origin is { WasCutOff: true } && _queue.IsShuttingDown;

    /// <summary>True while a request would pass <c>Tell</c>s in the inbox.</summary>
    private bool HoldsRequests => _tells is { HaveMoved: true } || _inbox.HoldsRequests;

    /// <summary>Ends the wait for the running handler, so that its <c>Tell</c> and the later ones can move in time.</summary>
    public void Interrupt() => _entity.Origin?.Interrupt();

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
            case TermCheck check:
                Transactions.Drafts.Pass(check);
                break;
            case TransactionSignal or HoldTick or EntityRequest { Transaction: not null }:
                OnTransactionMessage(message);
                break;
            case DueAsk { Request: var ask } when Admission.TryStart(ask, Sender):
                Follow(ask, _requests.RunAsync(ask, Sender));
                break;
            case DueAsk:
                Continue();
                break;
            case not null when IsInUse:
                if (message is EntityRequest { Callers: { } waiters } && _entity.Origin is { Transaction: null } origin)
                    origin.AddWaiters(waiters);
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
                Follow(message, _requests.RunAsync(message, Sender));
                break;
        }
    }

    protected override void PostStop() => _transactions?.OnStop(IsBusy);

    private static async Task ReportAsync(ValueTask<EntityAnswer?> work, object message, IActorRef self, IActorRef sender) =>
        self.Tell(new Finished(message, await work.ConfigureAwait(false)), sender);

    private static async ValueTask<EntityAnswer?> WithoutAnswerAsync(ValueTask work)
    {
        await work.ConfigureAwait(false);
        return null;
    }

    private void OnTransactionMessage(object message)
    {
        if (message is TransactionSignal signal)
            Transactions.OnSignal(signal, Sender);
        else if (message is EntityRequest ask)
            Transactions.Add(ask, Sender, IsBusy);
        else
            Transactions.OnTick(IsBusy, _queue.IsStopping);
        if (!IsBusy)
            Continue();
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
        else if (answer is null && message is EntityRequest { Transaction: not null } ask)
            Transactions.Add(ask, Sender, isBusy: false);
        else if (answer is null)
            RunAgainLater(message);
        else if (message is EntityRequest)
            Sender.Tell(answer, ActorRefs.NoSender);
        else if (IsCutOffTell)
            MoveLater(message);
        else
            AnswerPlainly(message, answer);
        if (HoldsRequests)
            _isStepDue = false;     // that step may wait in the stash, behind a request
        Continue();
    }

    private void MoveLater(object tell)
    {
        Tells.NoteCutOff(_requests.Origin!.Request);
        RunAgainLater(tell);
    }

    private void RunAgainLater(object request) => Stash.Prepend([new Envelope(request, Sender)]);

    private void Continue()
    {
        var mustMove = _queue.StopDuration > WaitingTells.Grace || _tells is { WasCutOff: true };
        if (_transactions is not null && IsTakenBy(_transactions, mustMove))
            return;
        if (mustMove && Tells.TryTake(Stash, HoldsRequests))
        {
            Follow(Tells, WithoutAnswerAsync(Tells.StoreAsync()));
            return;
        }

        if (Stash.NonEmpty && !HoldsRequests)
            Stash.Unstash();
        PlanStep();
    }

    // An ask that has waited passes the mailbox again, as a stashed request does.
    private bool IsTakenBy(EntityTransactions transactions, bool mustMove)
    {
        if (mustMove)
            transactions.RefuseAll();
        if (transactions.Continue(mayRun: !HoldsRequests, doOthersWait: Stash.NonEmpty) is not { } ask)
            return transactions.IsHeld;
        Stash.Prepend([new Envelope(new DueAsk((EntityRequest)ask.Message), ask.Sender)]);
        Stash.Unstash();
        return true;
    }

    private void AnswerPlainly(object request, EntityAnswer answer)
    {
        var hasReply = Sender is AskSender || (!answer.Payload.IsEmpty && !Sender.Equals(Context.System.DeadLetters));
        if (answer.Kind is not AnswerKind.Replied)
            Fail(answer.FailureOf(_entity.Name, request));
        else if (hasReply)
            Sender.Tell(_entity.Host.Messages.Read(answer.Payload));

        void Fail(Exception failure)
        {
            if (Sender is AskSender)
                Sender.Tell(new Status.Failure(failure));
            else
                _entity.Host.Log.Warning("a Tell of {0} to {1} has failed: {2}", request.GetType().Name, _entity.Name, answer.Reason);
        }
    }

    // The step goes behind the waiting requests. At a hand-off, the inbox is left to the next instance.
    private void PlanStep()
    {
        if (IsBusy || _isStepDue)
            return;
        var isAwaited = _inbox.HoldsRequests && (Stash.NonEmpty || _transactions is { HasWaitingAsks: true });
        _isStepDue = _inbox.HasWork && (isAwaited || !_queue.IsStopping);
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

    private sealed record DueAsk(EntityRequest Request) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Finished(object Message, EntityAnswer? Answer) : INoSerializationVerificationNeeded;
}
