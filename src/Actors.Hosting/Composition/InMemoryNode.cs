namespace Actors.Hosting;

/// <summary>A service that makes the host's node that of a test: it is alone, and has no folder and no port.</summary>
/// <param name="Transport">The name of the class that stands in for the transport of Akka.Remote.</param>
internal sealed record InMemoryNode(NodeStore Store, string Transport)
{
    /// <summary>The name of one of the <see cref="DesignTimeTools"/>; null in a test.</summary>
    public string? Tool { get; init; }

    /// <summary>Overrides all of the application's HOCON that would need a network or other members.</summary>
    public string Hocon => $$"""
        akka.remote.dot-netty.tcp {
          hostname = "127.0.0.1", port = 0, public-hostname = "", enable-ssl = off
          transport-class = "{{Transport}}", shared-transport-class = "{{Transport}}"
        }
        akka.cluster { seed-nodes = [], min-nr-of-members = 1 }
        """;
}
