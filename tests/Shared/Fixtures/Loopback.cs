using Actors.Hosting;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Tests;

/// <summary>Actor systems with Akka.Remote on the loopback address.</summary>
internal static class Loopback
{
    /// <summary>The defaults of a node, but with Akka's own logger.</summary>
    public static Config Node => ConfigurationFactory.ParseString("""akka.loggers = ["Akka.Event.DefaultLogger"]""")
        .WithFallback(Remoting()).WithFallback(WholeNode.Defaults);

    /// <summary>Akka.Remote without the settings of this project. Port 0 takes a free port.</summary>
    public static Config Remoting(int port = 0, string logLevel = "WARNING") => ConfigurationFactory.ParseString($$"""
        akka.actor.provider = remote
        akka.loglevel = {{logLevel}}
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
        """);

    public static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;
}
