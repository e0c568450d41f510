using Actors.Clustering;
using Actors.Hosting.Configuration;
using Actors.Hosting.Connections;
using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Replication;
using Actors.Wire;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting.Clients;

/// <summary>Gives a <see cref="ClientNode"/> the sockets and the clock of a process.</summary>
internal sealed class HostedClientNode : IHostedNode
{
    private readonly ClientNodeSettings _setup;

    public HostedClientNode(
        ExtendedActorSystem system, NodePlan plan, SystemEnd end, GatewayPort gateways, AkkaCheck akka, ProcessReports reports,
        NodeLifecycle lifecycle)
    {
        _setup = plan.Find<ClientFeature>()!.Settings;
        if (_setup.Seeds.Count == 0 && system.Provider is not IClusterActorRefProvider)
            throw new ConfigurationException("actors.seeds is missing: a client node without Akka.Cluster needs such as [\"n1:4051\"]");
        if (_setup.Tls is not null)
            RefusedPeers.Survive(system);
        var log = Logging.GetLogger(system, typeof(ClientNode));
        var connections = new Jobs(TimeProvider.System, log);
        var peers = new ClientPeers(system, plan.Platform, gateways, TlsOf(system, akka, log), connections);
        var parts = new NodeParts
        {
            Nodes = [],
            Peers = peers,
            Clock = plan.Platform.Clock,
            Time = end.Time,
            Ended = end.Ended,
            Random = Random.Shared,
            ActorOf = system.ActorOf,
            Log = log,
            Client = _setup.Client with { Gate = plan.ContractGate },
            ClientMemory = _setup.Memory,
        };
        var seeds = _setup.Seeds.Count > 0 ? $"actors.seeds = [{string.Join(", ", _setup.Seeds)}]" : "the members of the Akka cluster";
        var isCallsOnly = _setup.Tls is { IsCallsOnly: true };
        var joining = new ClientJoining(_setup.Cluster, peers, stop => SeedLookup.OfClientAsync(system, _setup.Seeds, stop))
        {
            Id = _setup.Id,
            WhySilent = () => peers.Failure is { } failure ? failure + Hint() : $"none has answered yet among {seeds}",
            WhyNoGroups = isCallsOnly ? "the certificate in actors.tls.folder is only for calls and topics: groups need all rights" : "",
        };
        Client = new ClientNode(parts, joining);
        foreach (var group in _setup.Groups)
            Node.Replication.Find(new GroupId(group));
        foreach (var keyspace in _setup.Keyspaces)
            Node.Replication.Keyspace(keyspace);
        reports.Serve();
        if (_setup.Tls is { } identity)
            WatchCertificate(system, identity);
        lifecycle.OnStop(NodeStage.Replication, "replication-jobs", Client.StopAsync);
        system.WhenTerminated.ContinueWith(_ => Array.ForEach([Node.Jobs, connections], jobs => jobs.Stop()), TaskScheduler.Default);

        string Hint() => isCallsOnly && Client?.View.Nodes is null or []
            ? " (a certificate for calls only needs nodes of 0.5.0 or later)"
            : "";
    }

    public ClientNode Client { get; }

    public ClusterNode Node => Client.Node;

    public IReadOnlyDictionary<Type, KeyedGroup> GroupKeys => _setup.GroupKeys;

    public NodeId NodeAt(Address address) => Node.Metadata.NodeAt(MemberNames.HostAndPort(address));

    public IReplicatedGroup AddGroup(GroupId id, string machine, Func<IStateMachine> make, Func<GroupSettings, GroupSettings> with)
    {
        var first = new GroupSettings { Id = id, InitialMembers = [], StateMachine = make };
        return Client.Require(id, GroupText.Changes(first, with(first)).Append(new("state-machine", machine)).ToDictionary());
    }

    private static void WatchCertificate(ExtendedActorSystem system, NodeIdentity identity)
    {
        identity.IsRenewedEverywhere |= system.Provider is LocalActorRefProvider;       // it has no Akka.Remote
        system.ActorOf(CertificateWatch.Props(new NodeId(NodeIdentity.Client), identity), CertificateWatch.Name);
    }

    private ConnectionTls? TlsOf(ActorSystem system, AkkaCheck akka, ILoggingAdapter log)
    {
        if (ConnectionTls.Read(system, akka, log) is { } tls)
            return tls;
        return _setup.Insecure || !Listening.HasTls(system.Settings.Config) ? null : throw new ConfigurationException(
            "actors.tls.folder is missing: a client node cannot use the TLS of Akka.Remote without a DotNettySslSetup with a validator");
    }
}
