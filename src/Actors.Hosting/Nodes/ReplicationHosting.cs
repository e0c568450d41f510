using Actors.Broadcast;
using Actors.Clustering;
using Actors.Replication;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>The parts of the node that <c>AddActors</c> or <c>AddReplication</c> has given an actor system.</summary>
public static class ReplicationHosting
{
    /// <summary>The replicated groups.</summary>
    /// <remarks>
    /// All calls and watches end with the actor system. A write that may have been sent is then <see cref="Outcome.Unknown"/>, and any
    /// other request is <see cref="Outcome.Unavailable"/>.
    /// </remarks>
    /// <exception cref="ConfigurationException">The actor system has no node.</exception>
    public static IReplication GetReplication(this ActorSystem system) => HostParts.Of(system).Host.Node.Replication;

    /// <summary>The broadcast groups.</summary>
    /// <exception cref="ConfigurationException">The actor system has no node.</exception>
    public static IBroadcast GetBroadcast(this ActorSystem system) => HostParts.Of(system).Disk.Broadcast;

    /// <summary>The operations on the cluster.</summary>
    /// <exception cref="ConfigurationException">The actor system has no node.</exception>
    public static IClusterAdmin GetClusterAdmin(this ActorSystem system) => HostParts.Of(system).Disk.Node.Admin;

    /// <summary>Creates and deletes the groups and keyspaces.</summary>
    /// <exception cref="ConfigurationException">The actor system has no node.</exception>
    public static IGroupCatalog GetGroupCatalog(this ActorSystem system) => HostParts.Of(system).Catalog;
}
