using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Dotnet;

namespace Aspire.Hosting;

/// <summary>The result of <see cref="ActorsClusterExtensions.AddActorsCluster"/>, for <c>WithReference</c> and <c>WaitFor</c>.</summary>
public sealed class ActorsCluster : IResourceBuilder<ActorsClusterResource>
{
    private readonly IResourceBuilder<ActorsClusterResource> _builder;

    internal ActorsCluster(IResourceBuilder<ActorsClusterResource> builder) => _builder = builder;

    /// <summary>The setting <c>Actors:Cluster</c>.</summary>
    public string Name => Resource.ClusterName;

    /// <summary>One resource for each node, for further settings and references. Empty while Aspire publishes.</summary>
    public IReadOnlyList<IResourceBuilder<DotnetProjectResource>> Nodes => Resource.Nodes;

    /// <inheritdoc/>
    public IDistributedApplicationBuilder ApplicationBuilder => _builder.ApplicationBuilder;

    /// <inheritdoc/>
    public ActorsClusterResource Resource => _builder.Resource;

    /// <inheritdoc/>
    public IResourceBuilder<ActorsClusterResource> WithAnnotation<TAnnotation>(
        TAnnotation annotation, ResourceAnnotationMutationBehavior behavior = ResourceAnnotationMutationBehavior.Append)
        where TAnnotation : IResourceAnnotation => _builder.WithAnnotation(annotation, behavior);
}
