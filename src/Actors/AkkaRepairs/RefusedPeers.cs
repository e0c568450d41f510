using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Akka.Util;
using static Actors.Wire.AkkaInternals;

namespace Actors.Wire;

/// <summary>Keeps an actor system running when the TLS handshake of an outgoing connection fails.</summary>
/// <remarks>
/// Akka.Remote treats a failed handshake as its own misconfiguration and runs <see cref="CoordinatedShutdown"/>. So any program at the address of a stopped
/// node could end all systems that connect to it. A node that is killed during a handshake would do the same. Akka has no setting against this, and a shutdown
/// that has begun cannot be taken back: a later <see cref="ActorSystem.Terminate"/> would wait for it. So <see cref="FailedHandshakes"/> keeps it from beginning.
/// That relies on the text of a log line, so this class is a second defence. Akka writes to the shutdown's log before it runs the first task, and this class
/// replaces that log. For this one reason of a shutdown, it resets the shutdown's start and throws an exception,
/// which closes the connection. A call of
/// <see cref="ActorSystem.Terminate"/> between the start and the reset would be lost.
/// Akka then tries again after <c>akka.remote.retry-gate-closed-for</c>.
/// </remarks>
internal sealed class RefusedPeers : ILoggingAdapter
{
    private readonly CoordinatedShutdown _shutdown;
    private readonly ILoggingAdapter _log;

    private RefusedPeers(CoordinatedShutdown shutdown, ILoggingAdapter log)
    {
        _shutdown = shutdown;
        _log = log;
    }

    public ILogMessageFormatter Formatter => _log.Formatter;

    public bool IsDebugEnabled => _log.IsDebugEnabled;

    /// <summary>Always true, because otherwise Akka would not call <see cref="Log(LogLevel, Exception, LogMessage)"/>.</summary>
    public bool IsInfoEnabled => true;

    public bool IsWarningEnabled => _log.IsWarningEnabled;

    public bool IsErrorEnabled => _log.IsErrorEnabled;

    /// <summary>Protects <paramref name="system"/>. Every entry point of the library calls it.</summary>
    /// <inheritdoc cref="AkkaCheck.RequireSafety" path="/exception"/>
    public static void Survive(ActorSystem system)
    {
        if (!HasAkkasTls((ExtendedActorSystem)system))
            return;
        AkkaCheck.Of(system).Require(HandshakeErrors.Use, HandshakeShutdowns.Use);
        var shutdown = CoordinatedShutdown.Get(system);
        lock (shutdown)
        {
            var log = (ILoggingAdapter?)HandshakeShutdowns.Log?.GetValue(shutdown);
            if (log is RefusedPeers)
                return;
            if (HandshakeShutdowns.Use.IsComplete)
                HandshakeShutdowns.Log!.SetValue(shutdown, new RefusedPeers(shutdown, log!));
            FailedHandshakes.Intercept(system);
        }
    }

    public bool IsEnabled(LogLevel logLevel) => logLevel is LogLevel.InfoLevel || _log.IsEnabled(logLevel);

    public void Log(LogLevel logLevel, Exception cause, LogMessage message)
    {
        RefuseShutdown();
        if (_log.IsEnabled(logLevel))
            _log.Log(logLevel, cause, message);
    }

    public void Log(LogLevel logLevel, Exception cause, string format)
    {
        RefuseShutdown();
        if (_log.IsEnabled(logLevel))
            _log.Log(logLevel, cause, format);
    }

    // Our own transport begins no shutdown.
    private static bool HasAkkasTls(ExtendedActorSystem system)
    {
        var config = system.Settings.Config;
        var transports = system.Provider is LocalActorRefProvider ? [] : config.GetStringList("akka.remote.enabled-transports", []);
        return transports.Any(block => config.GetBoolean($"{block}.enable-ssl") && !IsOurs(block));

        bool IsOurs(string block) => config.GetString($"{block}.shared-transport-class", config.GetString($"{block}.transport-class", ""))
            .StartsWith("Actors.", StringComparison.Ordinal);
    }

    private void RefuseShutdown()
    {
        if (_shutdown.ShutdownReason?.GetType() != HandshakeShutdowns.Reason)
            return;
        var start = (AtomicReference<CoordinatedShutdown.Reason>)HandshakeShutdowns.Start!.GetValue(_shutdown)!;
        start.Value = null!;
        throw new SocketException((int)SocketError.ConnectionReset);    // Akka.Remote treats it as an ordinary end of the connection
    }
}
