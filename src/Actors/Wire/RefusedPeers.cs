using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using Akka.Util;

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
    /// <summary>The name of Akka's type, which is not public.</summary>
    public const string Reason = "TlsHandshakeFailureReason";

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
    public static void Survive(ActorSystem system)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        try
        {
            lock (shutdown)
            {
                ref var log = ref LogOf(shutdown);
                if (log is RefusedPeers)
                    return;
                log = new RefusedPeers(shutdown, log);
                _ = StartOf(shutdown);
                FailedHandshakes.Intercept(system);
            }
        }
        catch (MissingMemberException e)
        {
            system.Log.Warning(
                "{0} ends the actor system when a TLS handshake with another node fails: {1}", VersionNames.OfAkka, e.Message);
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

    private void RefuseShutdown()
    {
        if (_shutdown.ShutdownReason?.GetType().Name != Reason)
            return;
        StartOf(_shutdown).Value = null!;
        throw new SocketException((int)SocketError.ConnectionReset);    // Akka.Remote treats it as an ordinary end of the connection
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<Log>k__BackingField")]
    private static extern ref ILoggingAdapter LogOf(CoordinatedShutdown shutdown);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_runStarted")]
    private static extern ref AtomicReference<CoordinatedShutdown.Reason> StartOf(CoordinatedShutdown shutdown);
}
