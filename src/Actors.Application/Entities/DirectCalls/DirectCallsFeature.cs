using System.Collections.Concurrent;
using Actors.Flow;
using Actors.Hosting;
using Actors.Wire;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Remote;
using static Actors.Wire.AkkaInternals;

namespace Actors.Calls;

/// <summary>Sends the messages of entities and their replies over connections of their own, past Akka.Remote.</summary>
/// <param name="entities">The names of the regions.</param>
internal sealed class DirectCallsFeature(IEnumerable<string> entities) : NodeFeature
{
    private CallOutlet? _outlet;

    /// <summary>Null before the start, and when this node can only receive direct calls.</summary>
    public CallPeers? Peers { get; private set; }

    /// <summary>By the name of a region's actor.</summary>
    public ConcurrentDictionary<string, RegionShortcut> Shortcuts { get; } = [];

    public UnroutedCalls Unrouted { get; } = new(UnroutedCalls.DefaultMaxBytes);

    public NodeAdmission Admission { get; } = new();

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Replication, Start)];

    public override IEnumerable<AkkaUse> AkkaUses => [MailboxAccess.Use, DirectSends.Use, HeldMessages.Use, ShardHomeTable.Use];

    public override void Configure(AkkaConfigurationBuilder akka) => NodeRole.Add(akka, CallPeers.Role);

    /// <summary>For the region of an <see cref="Entity{TState}"/>, whose callers repeat an ask that meets the entity's stop.</summary>
    public RegionShortcut? AddShortcut(IActorRef region, int shards) =>
        Peers is not null && RegionShortcut.For(region, _outlet!, shards) is { } shortcut ? Shortcuts[region.Path.Name] = shortcut : null;

    private void Start(HostParts parts)
    {
        var port = parts.SharedPort;
        var node = new CallNode(parts.System, port.Transport, parts.Calls, parts.Credit);
        var peers = new CallPeers(node);
        var inlet = new CallInlet(node, peers, Shortcuts);
        parts.System.Provider.RegisterTempActor(inlet, inlet.Path);
        port.Accept = (first, connection) =>
            first.Span.StartsWith(CallConnection.Title) ? new CallListener(connection, inlet, node.Log).Greet(first, peers) : null;
        Cluster.Get(parts.System).Subscribe(peers, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        var regions = entities.Select(Uri.EscapeDataString).ToHashSet();
        new DroppedCalls(parts.System, peers, regions).Subscribe();

        if (!MailboxAccess.Use.IsComplete || !DirectSends.Use.IsComplete)
            return;
        var remoting = ((IRemoteActorRefProvider)parts.System.Provider).Transport;
        _outlet = new CallOutlet(node, peers, regions);
        if (_outlet.TryInstall(remoting))
            Peers = peers;
        else
            parts.AkkaCheck.Require(DirectSends.WithOtherRemoting(remoting));
    }
}
