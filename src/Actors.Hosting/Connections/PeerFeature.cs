
namespace Actors.Hosting;

/// <summary>Serves client nodes and reports, and follows the events of the Akka cluster and the node's certificates.</summary>
internal sealed class PeerFeature : NodeFeature
{
    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Replication, Start)];

    private static void Start(HostParts parts)
    {
        var system = parts.System;
        var host = parts.Disk;
        parts.ClientConnections.Serve(parts.DirectConnections.Senders, host.Node.Jobs);
        parts.Reports.Serve();
        system.ActorOf(MembershipHints.Props(host.Peers, host.Node.Replicas, host.Node.Participants), MembershipHints.Name);
        if (host.Settings.Tls is { } tls)
            system.ActorOf(CertificateWatch.Props(host.Settings.Node, tls, host.Labels), CertificateWatch.Name);
    }
}
