using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Dispatch;
using Akka.Event;
using Microsoft.Extensions.Logging;
using HostLevel = Microsoft.Extensions.Logging.LogLevel;
using LogLevel = Akka.Event.LogLevel;

namespace Actors.Hosting;

/// <summary>The host's logging, for <see cref="HostLogger"/>.</summary>
internal sealed class HostLoggerSetup(ILoggerFactory factory) : Setup
{
    public ILoggerFactory Factory { get; } = factory;
}

/// <summary>Passes Akka's log events to the host's logging, one line per event. The category is the class that wrote the event.</summary>
/// <remarks>
/// Akka.Hosting's own logger uses one category for everything and cannot filter. This logger lowers Akka's own information to Debug, and also what Akka.Remote
/// reports at each attempt to reach a stopped node. <see cref="MembershipHints"/> reports that once. Other warnings and errors keep their level.
/// </remarks>
internal sealed partial class HostLogger : UntypedActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private readonly ILoggerFactory _factory = Context.System.Settings.Setup.Get<HostLoggerSetup>().Value.Factory;
    private readonly Dictionary<Type, ILogger> _loggers = [];

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case InitializeLogger: Sender.Tell(new LoggerInitialized()); break;
            case LogEvent e: Write(e); break;
            default: Unhandled(message); break;
        }
    }

    private void Write(LogEvent e)
    {
        if (!_loggers.TryGetValue(e.LogClass, out var logger))
            _loggers[e.LogClass] = logger = _factory.CreateLogger(e.LogClass);
        var text = e.Message.ToString() ?? "";
        var level = Level(e);
        if (IsAkka(e.LogClass) && (level is HostLevel.Information || LinkNoise().IsMatch(text)))
            level = HostLevel.Debug;
        if (!logger.IsEnabled(level))
            return;
        using var trace = HostLogEntry.ContinueTrace(e);
        logger.Log(level, default, new HostLogEntry(e, text), level is HostLevel.Debug ? null : e.Cause, (entry, _) => entry.ToString());
    }

    internal static bool IsAkka(Type type) =>
        type.Namespace is { } name && (name == "Akka" || name.StartsWith("Akka.", StringComparison.Ordinal));

    private static HostLevel Level(LogEvent e) => e.LogLevel() switch
    {
        LogLevel.DebugLevel => HostLevel.Debug,
        LogLevel.InfoLevel => HostLevel.Information,
        LogLevel.WarningLevel => HostLevel.Warning,
        _ => HostLevel.Error,
    };

    [GeneratedRegex("^(AssociationError|Association with remote system|Tried to associate with|Disassociated|Couldn't join seed nodes|TLS handshake failed|Rejected incoming connection)")]
    internal static partial Regex LinkNoise();
}

/// <summary>Drops what Akka writes before its loggers start and after they stop. A failure to start is also thrown as an exception.</summary>
internal sealed class SilentLogger : MinimalLogger
{
    protected override void Log(object message)
    {
    }
}
