using Actors.Hosting.Joining;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting.Clients;

/// <summary>A client node: it has no disk, and uses the groups of the other nodes.</summary>
internal sealed class ClientFeature(ClientNodeSettings settings) : NodeFeature
{
    public ClientNodeSettings Settings => settings;

    /// <summary>Replication needs no address on a client node. With one, the client node is a member of an Akka cluster.</summary>
    public NodeAddress? Address { get; init; }

    /// <summary>True when it joins the Akka cluster of the nodes that it finds.</summary>
    public bool JoinsNodes { get; init; }

    public override IEnumerable<StartStep> Steps
    {
        get
        {
            yield return StartStep.In(NodeStage.Replication, parts => _ = parts.Client);
            if (JoinsNodes)
                yield return StartStep.In(NodeStage.Membership, Join);
        }
    }

    public override IEnumerable<FeatureCheck> HealthChecks =>
    [
        new("replication", (parts, _) => parts.ClientHealth.ReadyAsync(), Probe: "ready"),
        new("replication-live", _ => HealthCheckResult.Healthy()) { Probe = "live" },
        FeatureCheck.OfAkka,
    ];

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        if (Address is { } address)
        {
            var mapped = Listening.MappedDefaults(akka.Hocon(), address);
            _ = mapped is null ? akka.WithRemoting(address.Host, address.Port) : akka.AddHocon(mapped, HoconAddMode.Append);
            akka.AddHocon(ClusterJoin.Defaults, HoconAddMode.Append).WithoutCreatorCheck().WithClustering();
        }

        // The Akka cluster may be that of the nodes, so Akka.Remote gets the same TLS.
        akka.WithTransport(settings.Tls).WithHostedDefaults();
    }

    private static void Join(HostParts parts) => ClientJoin.Start(parts.System, parts.Client.Node, parts.Plan.ContractGate);
}
