using Actors.Hosting;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;

namespace Actors.Tests.HostingTests;

/// <summary>The peers of a node or a client, for an actor system that is neither.</summary>
internal static class SinglePeers
{
    public static RemotePeers NewRemotePeers(this ActorSystem system, IReadOnlyDictionary<NodeId, NodeAddress> nodes)
    {
        var parts = HostParts.Of(system);
        return new RemotePeers(parts.System, parts.Clock, parts.DirectConnections, parts.ClientConnections, nodes);
    }

    public static ClientPeers NewClientPeers(this ActorSystem system, ConnectionTls? tls, Jobs jobs)
    {
        var parts = HostParts.Of(system);
        return new ClientPeers(parts.System, parts.Plan.Platform, parts.GatewayPort, tls, jobs);
    }
}
