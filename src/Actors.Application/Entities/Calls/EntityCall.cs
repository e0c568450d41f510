using Actors.Persistence;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors;

/// <summary>A call of an entity. It checks the reply, and its failures name the entity.</summary>
/// <param name="entity">The name of the entity's class.</param>
internal class EntityCall<TReply>(CallTable table, MessageCheck check, string entity) : OpenCall<TReply>(table)
{
    private static readonly bool IsUnion = UnionType.Is(typeof(TReply));

    protected string ClassName => entity;

    protected ShardingEnvelope Envelope => (ShardingEnvelope)Request;

    protected virtual string RequestName => Envelope.Message.GetType().Name;

    protected override void TellInternal(object message, IActorRef sender) =>
        base.TellInternal(IsUnion && UnionType.TryWrap<TReply>(message, out var union) ? union! : message, sender);

    protected override Exception? FailureIn(object? reply)
    {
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
        $"{entity} '{Envelope.EntityId}' has answered {RequestName} with {reply.GetType()}: reply with {typeof(TReply)}";

    protected override string UnansweredText(string reason) =>
        $"{entity} '{Envelope.EntityId}' has not answered {RequestName}: {reason}";
}
