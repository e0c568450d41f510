using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting;

/// <summary>The short log of <c>actors node</c>, for an application.</summary>
public static class HostLogging
{
    internal static Config Defaults { get; } = ConfigurationFactory.ParseString("""
        akka.loggers = ["Actors.Hosting.HostLogger, Actors.Hosting"]
        akka.stdout-logger-class = "Actors.Hosting.SilentLogger, Actors.Hosting"
        akka.remote.log-remote-lifecycle-events = off       # the membership events say once that a node came or went
        """);

    /// <summary>Sends Akka's log to the host's logging, unless the application has configured other loggers.</summary>
    /// <remarks>
    /// The category is the class that wrote the event. Akka's own information gets the level Debug, and so do its warnings at each attempt
    /// to reach a stopped node.
    /// </remarks>
    public static AkkaConfigurationBuilder WithHostLogging(this AkkaConfigurationBuilder builder, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(loggers);
        return builder.AddHocon(Defaults, HoconAddMode.Append).AddSetup(new HostLoggerSetup(loggers));
    }
}
