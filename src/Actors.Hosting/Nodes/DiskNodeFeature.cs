using System.Net.Sockets;
using Actors.Clustering;
using Actors.Hosting.Platform;
using Actors.Replication;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Marks the feature that serves the HTTP API on a port of its own.</summary>
internal interface IServesHttp;

/// <summary>A node with a disk, on the application's own Akka.Remote.</summary>
internal class DiskNodeFeature(NodeSettings settings) : NodeFeature
{
    /// <summary>How long the host waits for the hand-over when it stops. The replicas give up a little earlier.</summary>
    private static readonly TimeSpan HandOverLimit = TimeSpan.FromSeconds(4);

    public NodeSettings Settings => settings;

    public NodeResources Resources { get; } = new(settings);

    public override IEnumerable<StartStep> Steps =>
        [StartStep.In(NodeStage.Store, Prepare), StartStep.In(NodeStage.Replication, Start), StartStep.In(NodeStage.Serving, EndStart)];

    public override IEnumerable<FeatureCheck> HealthChecks =>
    [
        new("replication", (parts, _) => parts.Health.ReadyAsync(), Probe: "ready"),
        new("replication-live", (parts, _) => parts.Health.LiveAsync(), Probe: "live"),
        new("placement", parts => parts.Health.Placement()),
        .. ClusterIdCheck.For(settings),
        FeatureCheck.OfAkka,
    ];

    public override IEnumerable<AkkaUse> AkkaUses => settings.IsWholeNode ? [AkkaInternals.ExceptionMessages.Use] : [];

    /// <summary>This feature, and those that every node with a disk has.</summary>
    public IReadOnlyList<NodeFeature> WithParts() =>
        [this, new BackupFeature(settings), new BroadcastFeature(), new CatalogFeature(), new PeerFeature(), new WatchdogFeature()];

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        Listening.RequireHostName(akka.Hocon(), settings.MayBeReached);
        akka.WithTransport(settings.Tls);
        if (settings.NodesFromCluster.Contains(settings.Node))
            NodeRole.Add(akka, ClusterAddresses.RoleOf(settings.Node));
        if (settings is { Joining.IsOpen: true, IsWholeNode: false })
            NodeRole.AddTo(akka);
        TakeResources(akka);
        akka.WithHostedDefaults().AddHocon(StoreStatePhase.Hocon, HoconAddMode.Append);
    }

    protected virtual void TakeResources(AkkaConfigurationBuilder akka)
    {
        var platform = NodePlan.Of(akka).Platform;
        var holdsPort = platform.HasSockets && Listening.BindsOwnAddress(settings, akka.Hocon());
        Resources.Take(platform, holdsPort);
        if (holdsPort && HeldPort.IsShared)
            akka.AddHocon("akka.remote.dot-netty.tcp.tcp-reuse-addr = on", HoconAddMode.Prepend);

        // Akka.Remote looks up names in one family.
        if (holdsPort && settings.Address.EndPoint.AddressFamily is AddressFamily.InterNetworkV6)
            akka.AddHocon("akka.remote.dot-netty.tcp.dns-use-ipv6 = on", HoconAddMode.Append);
    }

    protected virtual void Prepare(HostParts parts)
    {
        var system = parts.System;
        Resources.Claim(system, parts.Plan.Platform);
        var store = Resources.Claimed.Store;
        if (settings.Nodes.Count > RootRules.MaxNodes && new RootStore(store).Get(RootStore.Identity, ClusterIdentity.Read) is not null)
            throw new ConfigurationException($"actors.nodes: a cluster that has its root cannot grow beyond {RootRules.MaxNodes} nodes");
        ClusterAddresses.RequireMember(system, settings);
        Listening.RequireListening(system, settings);
        NodeRole.RequireIfCounted(system);
        RefusedPeers.Survive(system);
        OutOfMemory.Watch();
        if (settings.Warning is { } warning)
            system.Log.Warning("{0}", warning);
        ShortDurations.Warn(system, ShortDurations.Timers(settings));
        if (settings is { Http: { } http, ServesHttp: false } && !parts.Plan.Has<IServesHttp>())
            system.Log.Warning("actors.http = {0} opens no port while Dashboard is off: turn it on, or remove the setting", http);
    }

    private static async Task StoreStateAsync(ActorSystem system, DiskNode node)
    {
        var stored = node.Replicas.Ask<ReadyToStop>(StoreAndStop.Instance, ReplicationNode.StopLimit);
        await Task.WhenAny(stored, system.WhenTerminated).ConfigureAwait(false);
        if (stored.Exception is not null)
            system.Log.Warning("a replica has not stored its state in time: the next start may apply its last entries again");
    }

    private void Start(HostParts parts)
    {
        var system = parts.System;
        var node = parts.Disk.Node;
        if (node.Root is not null)
            node.NewMeter().Start();
        foreach (var keyspace in settings.Keyspaces)
            node.AddKeyspace(keyspace);
        ActorRegistry.For(system).Register<IReplication>(node.Replicas);

        // If the system was aborted, no actor answers.
        var lifecycle = parts.Lifecycle;
        lifecycle.OnStop(NodeStage.Active, "replication-hand-over", () =>
            Task.WhenAny(node.Replicas.Ask<ReadyToStop>(PrepareToStop.Instance, HandOverLimit), system.WhenTerminated));
        lifecycle.OnStop(NodeStage.Replication, "replication-jobs", node.Jobs.StopAsync);
        if (StoreStatePhase.Runs(system))
            lifecycle.OnStop(NodeStage.Store, StoreStatePhase.Name, () => StoreStateAsync(system, node));
        else
            system.Log.Warning("a stop will not store the state: let the phase actor-system-terminate depend on replication-store-state");
        system.RegisterOnTermination(node.Jobs.Stop);       // a system may end without its phases
    }

    // All features have added their groups and projections. From now on, the node reports what it lacks.
    private void EndStart(HostParts parts)
    {
        var host = parts.Disk;
        if (parts.Plan.Kind is NodeKind.Node)
            DowningAdvice.Log(parts.System, settings with { Groups = [.. settings.Groups, .. host.FeatureGroups] });
        host.Node.Root?.Absences.Start(host.Node.Jobs);
        host.Projections?.Start(host.Node.Jobs);
    }
}
