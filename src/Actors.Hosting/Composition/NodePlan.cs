using System.Collections.Immutable;
using Actors.Hosting.Clients;
using Actors.Replication;
using Actors.Wire;
using Akka.Actor.Setup;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>What a process is in its cluster.</summary>
internal enum NodeKind { Node, Client, Development, Test }

/// <summary>The features of a node, and its platform. It never changes.</summary>
internal sealed class NodePlan(NodePlatform platform, ImmutableArray<NodeFeature> features) : Setup
{
    public static readonly NodePlan Empty = new(NodePlatform.Machine, []);

    public NodePlatform Platform => platform;

    /// <summary>In the order in which they add their settings.</summary>
    public ImmutableArray<NodeFeature> Features => features;

    /// <summary>Null without a node.</summary>
    public NodeKind? Kind { get; } = KindOf(features);

    /// <summary>Null without a disk.</summary>
    public NodeSettings? Settings => Find<DiskNodeFeature>()?.Settings;

    /// <summary>True when the node's own address makes it join an Akka cluster.</summary>
    public bool JoinsByAddress => Has<AddressedNodeFeature>() || Find<ClientFeature>() is { Address: not null };

    /// <summary>Null for a process that compares no contracts.</summary>
    public IComparesContracts? Contracts => Find<IComparesContracts>();

    public ContractGate? ContractGate => Contracts?.Gate;

    public IReadOnlyList<AkkaUse> AkkaUses => [.. features.SelectMany(feature => feature.AkkaUses)];

    /// <summary>The features that the builder has so far.</summary>
    public static NodePlan Of(AkkaConfigurationBuilder akka) => akka.Setups.OfType<NodePlan>().SingleOrDefault(Empty);

    public NodePlan With(params IEnumerable<NodeFeature> more) => new(platform, features.AddRange(more));

    public NodePlan On(NodePlatform other) => new(other, features);

    /// <summary>Of a call that the application has repeated, the last one counts.</summary>
    public T? Find<T>() where T : class => features.OfType<T>().LastOrDefault();

    public bool Has<T>() where T : class => Find<T>() is not null;

    // A test's node replaces that of development, so the highest kind counts.
    private static NodeKind? KindOf(IEnumerable<NodeFeature> features) => features.Max(feature => feature switch
    {
        InMemoryNode => NodeKind.Test,
        DevelopmentFeature => NodeKind.Development,
        ClientFeature => NodeKind.Client,
        DiskNodeFeature => NodeKind.Node,
        _ => (NodeKind?)null,
    });
}
