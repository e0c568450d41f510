using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>A service that makes the host's node that of a test: it is alone, and has no folder and no port.</summary>
internal sealed class InMemoryNode(NodeStore store) : NodeFeature
{
    /// <summary>Overrides all of the application's HOCON that would need a network or other members.</summary>
    private const string Hocon = """
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, public-hostname = "", enable-ssl = off }
        akka.cluster { seed-nodes = [], min-nr-of-members = 1 }
        """;

    /// <summary>The name of one of the tools that only inspect a host; null in a test.</summary>
    public string? Tool { get; init; }

    public NodePlatform Platform => new() { OpenStore = _ => store, Transport = NoTransport.ClassName };

    public override void Configure(AkkaConfigurationBuilder akka) => akka.AddHocon(Hocon, HoconAddMode.Prepend);
}
