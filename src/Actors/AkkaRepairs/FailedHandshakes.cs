using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using static Actors.Wire.AkkaInternals;

namespace Actors.Wire;

/// <summary>Ends Akka.Remote's handling of a failed TLS handshake before it begins a shutdown. See <see cref="RefusedPeers"/>.</summary>
/// <remarks>Akka logs the failure first, and the event stream calls its subscribers on the same thread. This one throws.</remarks>
internal sealed class FailedHandshakes(ExtendedActorSystem system) : MinimalActorRef
{
    public override ActorPath Path { get; } = system.Provider.RootPath / "failed-handshakes";

    public override IActorRefProvider Provider => system.Provider;

    public static void Intercept(ActorSystem system)
    {
        system.EventStream.Subscribe(new FailedHandshakes((ExtendedActorSystem)system), typeof(Error));

        // With akka.loglevel = OFF, Akka would publish no error. No logger subscribes here, so the log stays empty.
        if (system.EventStream.LogLevel > LogLevel.ErrorLevel)
            HandshakeErrors.SetLevel?.Invoke(system.EventStream, [LogLevel.ErrorLevel]);
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is Error { Message: LogMessage line, LogSource: var source }
            && line.Format.StartsWith(HandshakeErrors.Line, StringComparison.Ordinal)
            && source.Contains(HandshakeErrors.Source, StringComparison.Ordinal))
        {
            throw new SocketException((int)SocketError.ConnectionReset);    // Akka.Remote treats it as an ordinary end of the connection
        }
    }
}
