using Actors.Calls;
using Actors.EntityRuntime;
using Actors.Persistence;
using Actors.Timing;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.Transactions;

/// <summary>One ask in a transaction. It stores nothing, so any of its attempts may answer.</summary>
/// <param name="target">Such as <c>Cart 'ann'</c>.</param>
internal sealed class TransactionCall(CallTable table, CallOrigin origin, string target, RegionShortcut? shortcut)
    : OpenCall<EntityAnswer>(table)
{
    /// <summary>The exception of an answer that is no reply.</summary>
    public static Exception FailureOf(EntityAnswer answer, CallOrigin origin, string target, object request) => answer.Kind switch
    {
        AnswerKind.Unmatched => origin.Tokens.NoteMismatch(target, request.GetType().Name),
        AnswerKind.NotAnEntity => NoEntity(target),
        _ => answer.FailureOf(target, request),
    };

    public static InvalidOperationException NoEntity(string target) =>
        new($"{target} is an ordinary actor, which cannot take part in a transaction: derive it from Entity<TState>, or use an effect");

    public static TReply ReplyIn<TReply>(object? reply, string target)
    {
        if (UnionType.TryWrap<TReply>(reply, out var typed))
            return typed;
        return reply is null
            ? default!
            : throw new ArgumentException($"{target} has answered with {reply.GetType()}: reply with {typeof(TReply)}");
    }

    protected override CausedWrites? NoteCall() => null;

    protected override bool TrySendDirectly() => shortcut?.TrySend((ShardingEnvelope)Request, this, mayLeave: true) is true;

    protected override string UnansweredText(string reason) => $"{target} has not answered: {reason}";

    protected override object? NextAttempt()
    {
        try
        {
            origin.RequireRunning(Recipient);
            return origin.Transaction!.HasEnded ? null : Request;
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
            case EntityAnswer failure when failure is { Kind: AnswerKind.Retry } or { IsTransient: true }:
                RepeatSoon(failure.Reason);
                break;
            case Status.Failure { Cause: EntityFailedException { IsTransient: true } stop }:
                RepeatSoon(stop.Message);
                break;
            default:
                base.TellInternal(message, sender);
                break;
        }
    }
}
