using System.Runtime.Serialization;
using Actors.Calls;
using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.EntityRuntime;

/// <summary>An ask of an entity. That of an <see cref="Entity{TState}"/> is repeated with one id. The README has the rules.</summary>
/// <param name="entity">The name of the entity's class.</param>
/// <param name="plain">The request as an ordinary actor takes it.</param>
/// <param name="codec">Null when the caller knows that the entity is an ordinary actor.</param>
internal sealed class EntityCall<TReply>(CallTable table, MessageCheck check, string entity, object plain, MessageCodec? codec)
    : OpenCall<TReply>(table)
{
    private static readonly bool IsUnion = UnionType.Is(typeof(TReply));

    private readonly Lock _lock = new();
    private int _attempts = 1;      // that may reach a handler
    private bool _isDecided;

    /// <summary>True for <c>AskRepeating</c>.</summary>
    public required bool MayArriveTwice { get; init; }

    /// <summary>Null unless a handler asks.</summary>
    public CallOrigin? Origin { get; init; }

    /// <summary>Null unless the token of this call derives from the request of a handler.</summary>
    public AskTokens? Tokens { get; init; }

    public RegionShortcut? Shortcut { get; init; }

    // A new call has a new id.
    protected override bool IsSafeToCallAgain => MayArriveTwice || Envelope.Message is EntityRequest { Id.IsToken: true };

    private ShardingEnvelope Envelope => (ShardingEnvelope)Request;

    private string RequestName => plain.GetType().Name;

    /// <summary>True when an earlier attempt may have counted. Only a running entity can tell.</summary>
    private bool IsInDoubt => Volatile.Read(ref _attempts) > 1;

    private string Target => EntityType.NameOf(entity, Envelope.EntityId);

    protected override bool TrySendDirectly() => Shortcut?.TrySend(Envelope, this, mayLeave: true) is true;

    protected override Exception? FailureIn(object? reply)
    {
        // A reply that was read from bytes can travel.
        if (_isDecided && reply is TReply and not Status)
            return null;
        try
        {
            if (reply is not Status.Failure)
                check.Pass(UnionType.Unwrap(reply));

            // A refusal tells of a call that the entity has made, and not of its other work.
            var failure = base.FailureIn(reply);
            return failure is OperationFailedException refusal ? refusal.With(FailureMark.MayBeApplied) : failure;
        }
        catch (Exception e) when (e is not OutOfMemoryException)        // the application's serializers run here
        {
            return e;
        }
    }

    protected override string WrongReplyText(object reply) =>
        $"{Target} has answered {RequestName} with {reply.GetType()}: reply with {typeof(TReply)}";

    protected override string UnansweredText(string reason) => $"{Target} has not answered {RequestName}: {reason}";

    protected override object? NextAttempt()
    {
        try
        {
            Origin?.RequireRunning(Recipient);
            return Repetition(Origin?.CallersOf(Target));
        }
        catch (InvalidOperationException hopeless)
        {
            Fail(hopeless);
            return null;
        }
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        switch (message)
        {
            case EntityAnswer { Kind: AnswerKind.NotAnEntity }:
                OnOrdinaryActor();
                break;
            case EntityAnswer { Kind: AnswerKind.Retry } failure:
                RepeatSoon(failure.Reason);
                break;
            case EntityAnswer { IsTransient: true } failure when MayArriveTwice || IsInDoubt:
                RepeatSoon(failure.Reason);
                break;
            case Status.Failure { Cause: EntityFailedException { IsTransient: true } stop } when Repeats && codec is not null:
                RepeatSoon(stop.Message);
                break;
            case EntityAnswer answer:
                OnAnswer(answer);
                break;
            default:
                Complete(message, sender);
                break;
        }
    }

    protected override void OnAttemptRefused()
    {
        lock (_lock)
            _attempts--;
    }

    private void Complete(object reply, IActorRef sender) =>
        base.TellInternal(IsUnion && UnionType.TryWrap<TReply>(reply, out var union) ? union! : reply, sender);

    private ShardingEnvelope? Repetition(List<string>? callers)
    {
        lock (_lock)
        {
            if (_isDecided || !Repeats)
                return null;
            _attempts++;
            return Envelope.Message is EntityRequest first
                ? new ShardingEnvelope(Envelope.EntityId, first with { NeedsReceipt = true, Callers = callers })
                : Envelope;
        }
    }

    private void OnAnswer(EntityAnswer answer)
    {
        bool isCertain;
        lock (_lock)
        {
            isCertain = answer.HasReceipt || _attempts == 1;
            if (_isDecided || (answer.IsDecision && !isCertain))
                return;
            _isDecided = true;
        }

        // A handler that has changed or asked anything leaves a receipt.
        if (answer is { Kind: AnswerKind.Replied, HasReceipt: false })
            NoteHarmless();
        if (answer.Kind is AnswerKind.Unmatched && Tokens is not null)
            Fail(Tokens.NoteMismatch(Target, RequestName));
        else if (answer.StoredBy is { } receipt && Tokens?.TryUse(receipt, (EntityRequest)Envelope.Message, Target) is false)
            Fail(AskTokens.Swapped());
        else if (answer.Kind is AnswerKind.Replied)
            Complete(Read(answer)!, ActorRefs.Nobody);
        else
            Fail((isCertain ? answer : answer with { Outcome = Outcome.Unknown }).FailureOf(Target, plain), isCertain);
    }

    private object? Read(EntityAnswer answer)
    {
        try
        {
            return codec!.Read(answer.Payload);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return new Status.Failure(new SerializationException($"{Target} has run the request, but its reply is unreadable here", e));
        }
    }

    private void OnOrdinaryActor()
    {
        if (Envelope.Message is EntityRequest { NeedsReceipt: true })
        {
            OnAnswer(EntityAnswer.Of(Outcome.Unavailable, "its node runs an ordinary actor, which takes no token: finish the roll-out"));
            return;
        }

        lock (_lock)
        {
            _attempts--;
            if (_attempts > 0)
                return;
            Repeats = MayArriveTwice;
            Request = new ShardingEnvelope(Envelope.EntityId, plain);
        }

        Recipient.Tell(Request, this);
    }
}
