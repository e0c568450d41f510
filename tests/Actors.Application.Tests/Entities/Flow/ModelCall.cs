using Akka.Actor;

namespace Actors.Application.Tests.Flow;

/// <summary>A call in virtual time.</summary>
internal sealed class ModelCall(VirtualTimer time, long number, double seconds = 10) : MinimalActorRef, IOpenCall
{
    private readonly long _start = time.GetTimestamp();

    public long Number => number;

    public TimeSpan Timeout { get; } = TimeSpan.FromSeconds(seconds);

    public TimeSpan Left => Timeout - Age;

    public TimeSpan Age => time.GetElapsedTime(_start);

    public bool IsWaiting => Left > TimeSpan.Zero;

    public bool IsNested => false;

    public ICallTicket? Ticket { get; private set; }

    public string? TraceParent => null;

    public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems);

    public override IActorRefProvider Provider => throw new NotSupportedException();

    public void Hold(ICallTicket ticket) => Ticket = ticket;

    public void NoteForwarding() => throw new NotSupportedException();

    public void Review(AskRepeater repeater) => throw new NotSupportedException();

    public void OnSystemEnd() => throw new NotSupportedException();
}
