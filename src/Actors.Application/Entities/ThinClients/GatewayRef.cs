using System.Runtime.Serialization;
using Actors.Calls;
using Actors.Flow;
using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.ThinClients;

/// <summary>Stands in for a shard region or a topic on a client. It makes a frame of each call.</summary>
/// <param name="by">Null lets the router choose the gateway.</param>
internal sealed class GatewayRef(GatewayRouter router, GatewayTarget target, GatewayLink? by = null) : MinimalActorRef, ICallBuffer
{
    public override ActorPath Path => field ??= Provider.TempPath();

    public override IActorRefProvider Provider => router.Table.Provider;

    public bool Holds(long call) => router.Holds(call);

    public void Forget(long call) => router.Forget(call);

    /// <param name="repeats">True sends the frame to another gateway too, when one is silent or gone.</param>
    public Task<TReply> CallAsync<TReply>(CallFrame frame, TimeSpan timeout, CancellationToken cancellation, bool repeats = false) =>
        new OpenCall<TReply>(router.Table) { Recipient = this, Request = frame, Repeats = repeats }.RunAsync(timeout, cancellation);

    /// <summary>As <see cref="CallAsync"/>, with the failures of a group.</summary>
    public async Task OperateAsync(CallFrame frame, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            await CallAsync<object>(frame, timeout, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is EntityFailedException or AskTimeoutException)
        {
            var outcome = e is EntityFailedException { NotApplied: true } ? Outcome.Unavailable : Outcome.Unknown;
            throw new OperationFailedException(outcome, $"'{target.Name}': {e.Message}");
        }
    }

    /// <exception cref="SerializationException">The message cannot travel.</exception>
    public CallFrame FrameOf(FrameKind kind, string id, object message)
    {
        var frame = new CallFrame { Kind = kind, Region = target.Name, Entity = id };
        return router.Payloads.Write(frame, message) is { } failure ? throw failure : frame;
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (sender is not IOpenCall call || message is not (ShardingEnvelope or CallFrame))
            throw new NotSupportedException("a thin client has no shard region: call an entity by its id");
        try
        {
            var frame = message is ShardingEnvelope ask ? FrameOf(FrameKind.Request, ask.EntityId, ask.Message) : (CallFrame)message;
            frame.Region = target.Name;
            frame.ReplySlot = ReplySizes.SlotOf(frame, (message as ShardingEnvelope)?.Message);
            frame.Call = call.Number;
            frame.TraceParent = call.TraceParent ?? "";
            router.Send(target, frame, call, by);
        }
        catch (SerializationException e)
        {
            call.Tell(new Status.Failure(e), ActorRefs.NoSender);
        }
    }
}
