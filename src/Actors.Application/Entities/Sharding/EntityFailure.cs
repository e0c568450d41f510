using System.Runtime.Serialization;
using Actors.EntityRuntime;
using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Persistence;

namespace Actors;

/// <summary>Why an entity gives no reply.</summary>
/// <param name="IsTransient">True when a repetition of the request may succeed without a change of the code.</param>
internal sealed record EntityFailure(string Reason, bool IsTransient)
{
    public static EntityFailure Unhandled { get; } = new("it has no handler for this type", IsTransient: false);

    public static EntityFailure Stopped { get; } = new("it has stopped", IsTransient: true);

    /// <summary>True when no actor has come to exist, so that no handler has seen the requests in the mailbox.</summary>
    public bool IsOfConstructor { get; private init; }

    public static EntityFailure OfHandler(Exception cause) => new($"its handler threw {TextOf(cause)}", IsTransient: false);

    public static EntityFailure OfStart(Exception cause) =>
        new($"its start threw {TextOf(cause)}", IsTransient: cause is RecoveryTimedOutException);

    /// <summary>It counts as transient, because it says nothing about a request: a service may be away for a while.</summary>
    public static EntityFailure OfConstructor(Exception cause) => OfStart(cause) with { IsTransient = true, IsOfConstructor = true };

    public static EntityFailure OfWrite(Exception cause) => new($"its write has failed with {TextOf(cause)}", IsOfJournal(cause));

    /// <summary>A journal rejects an event that it can never store.</summary>
    public static EntityFailure OfRejectedWrite(Exception cause) => OfWrite(cause) with { IsTransient = false };

    public static EntityFailure OfRecovery(Exception cause) => new($"its recovery has failed with {TextOf(cause)}", IsOfJournal(cause));

    /// <param name="entity">Such as <c>Cart 'ann'</c>.</param>
    public Status.Failure ReplyFor(string entity, object request) => new(new EntityFailedException(TextFor(entity, request), IsTransient));

    /// <summary>The reply to a request that no handler has seen. Only a call knows whether another entity has had it before.</summary>
    /// <param name="entity">Such as <c>Cart 'ann'</c>.</param>
    public object RefusalFor(string entity, object request, IActorRef asker)
    {
        if (IsOfConstructor && request is EntityRequest)
            return EntityAnswer.Of(AnswerKind.Broken, Reason) with { IsTransient = true };
        return IsTransient && asker is ICaller ? new CallRefusal(TextFor(entity, request)) : ReplyFor(entity, request);
    }

    /// <summary>False for the usual faults of a serializer or an adapter. The failures of any plugin count as transient.</summary>
    private static bool IsOfJournal(Exception? cause) => cause switch
    {
        null => true,
        SerializationException or OperationFailedException { Outcome: Outcome.TooLarge } => false,
        ArgumentException or FormatException or InvalidCastException or NullReferenceException => false,
        KeyNotFoundException or NotSupportedException or NotImplementedException => false,
        _ => IsOfJournal(cause.InnerException),
    };

    private static string TextOf(Exception cause) => $"{cause.GetType().Name}: {PortableReplies.MessageOf(cause).ReplaceLineEndings(" ")}";

    private string TextFor(string entity, object request) => $"{entity} could not answer {EntityRequest.NameOf(request)}: {Reason}";
}
