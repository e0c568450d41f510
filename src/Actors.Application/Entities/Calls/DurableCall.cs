using System.Runtime.Serialization;
using Actors.Calls;
using Actors.Persistence;
using Actors.Replication;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.EntityRuntime;

/// <summary>An ask of an <see cref="Entity{TState}"/>. It is repeated with one id. The README has the rules.</summary>
/// <param name="plain">The request for a node that still runs an ordinary actor.</param>
internal sealed class DurableCall<TReply>(CallTable table, MessageCheck check, string entity, MessageCodec codec, object plain)
    : EntityCall<TReply>(table, check, entity)
{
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

    protected override string RequestName => plain.GetType().Name;

    /// <summary>True when an earlier attempt may have counted. Only a running entity can tell.</summary>
    private bool IsInDoubt => Volatile.Read(ref _attempts) > 1;

    private string Target => EntityType.NameOf(ClassName, Envelope.EntityId);

    protected override bool TrySendDirectly() => Shortcut?.TrySend(Envelope, this, mayLeave: true) is true;

    // A reply that was read from bytes can travel.
    protected override Exception? FailureIn(object? reply) => _isDecided && reply is TReply and not Status ? null : base.FailureIn(reply);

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
            case Status.Failure { Cause: EntityFailedException { IsTransient: true } stop } when Repeats:
                RepeatSoon(stop.Message);
                break;
            case EntityAnswer answer:
                OnAnswer(answer);
                break;
            default:
                base.TellInternal(message, sender);
                break;
        }
    }

    protected override void OnAttemptRefused()
    {
        lock (_lock)
            _attempts--;
    }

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
            base.TellInternal(Read(answer)!, ActorRefs.Nobody);
        else
            Fail((isCertain ? answer : answer with { Outcome = Outcome.Unknown }).FailureOf(Target, plain), isCertain);
    }

    private object? Read(EntityAnswer answer)
    {
        try
        {
            return codec.Read(answer.Payload);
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
