using Akka.Configuration;

namespace Actors.TestKit;

/// <summary>The options of a simulation. Each has a default.</summary>
public sealed record SimulationOptions
{
    /// <summary>Configuration of the actor system, as HOCON: settings that the actors read and dispatchers that their Props name. The simulation replaces every dispatcher in it.</summary>
    public Config Config { get; init; } = ConfigurationFactory.Empty;

    /// <summary>Exception types that end the run when an actor throws them. Other exceptions are counted, and supervised as in production.</summary>
    public IReadOnlyCollection<Type> FailOn { get; init; } = [];

    /// <summary>A function for every message between nodes. Set it to encode and decode the message with the wire codec.</summary>
    public Func<object, object>? Codec { get; init; }

    /// <summary>The lowest level of Akka's log that goes into the trace: <c>DEBUG</c>, <c>INFO</c>, <c>WARNING</c> (default) or <c>ERROR</c>.</summary>
    public string LogLevel { get; init; } = "WARNING";

    /// <summary>How many lines of the trace a failure shows: default 50.</summary>
    public int TraceLines { get; init; } = 50;

    /// <summary>The file for the whole trace. Null (default) for none, because the file makes a run many times slower.</summary>
    public string? TraceFile { get; init; }

    /// <summary>Keeps the run, to show it in a browser. Null (default) for none.</summary>
    public RunRecording? Recording { get; init; }

    /// <summary>The real time that the run has. Null for no limit.</summary>
    internal RunLimit? Limit { get; init; }
}
