using System.Diagnostics;
using Actors.Persistence;
using Akka.Actor;
using Akka.Dispatch.SysMsg;

namespace Actors.Calls;

/// <summary>The sender of a call from another node. It gets a path only when somebody asks for that.</summary>
internal sealed class RemoteCaller(CallNode node, CallRoute route, CallFrame request) : MinimalActorRef, ICaller
{
    private readonly long _arrival = Stopwatch.GetTimestamp();

    public long Number { get; } = request.Call;

    public TimeSpan Timeout { get; } = request.Timeout is > 0 and < int.MaxValue
        ? TimeSpan.FromMilliseconds(request.Timeout)
        : TimeSpan.MaxValue;

    public TimeSpan Left => Timeout - Stopwatch.GetElapsedTime(_arrival);

    public bool IsWaiting => Left > TimeSpan.Zero;

    public string? TraceParent { get; } = request.TraceParent is "" ? null : request.TraceParent;

    /// <inheritdoc cref="CallFrame.IsForwarded"/>
    public bool IsForwarded { get; } = request.IsForwarded;

    public override ActorPath Path => field ??= CallTable.PathOf(route.Address, Number);

    public override IActorRefProvider Provider => node.System.Provider;

    public override bool IsLocal => false;

    // Akka.Remote watches only its own references.
    public override void SendSystemMessage(ISystemMessage message) =>
        ((IInternalActorRef)Provider.ResolveActorRef(Path)).SendSystemMessage(message);

    protected override void TellInternal(object message, IActorRef sender)
    {
        var frame = new CallFrame { Kind = FrameKind.Reply, Call = Number, IsForwarded = IsForwarded, Credit = node.Credit.Current };
        node.Payloads.WriteAnswer(frame, message, route.Address);
        route.SendAnswer(frame);
    }
}
