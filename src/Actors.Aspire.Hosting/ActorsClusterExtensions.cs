using System.Net;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds a cluster of Actors to an AppHost.</summary>
public static class ActorsClusterExtensions
{
    private const int MaxNodes = 20;

    /// <summary>Further nodes join the first ones, so the number of nodes can grow between two runs.</summary>
    private const int MaxInitialNodes = 3;

    private const string Dashboard = "actors-dashboard";

    /// <summary>Runs a project that calls <c>AddActors</c> as the nodes <c>NAME-n1</c>, <c>NAME-n2</c> and so on, on loopback.</summary>
    /// <remarks>
    /// Publishing leaves the nodes out, because they would have no disks. Front ends then get the parameter <c>NAME-seed</c>, for the
    /// address of a cluster that you deploy yourself.
    /// </remarks>
    /// <param name="builder">The builder of the AppHost.</param>
    /// <param name="name">The name of the cluster.</param>
    /// <param name="nodes">Their number, up to 20.</param>
    /// <param name="port">The port of the first node. The others have the next ones.</param>
    /// <param name="dashboardPort">The same for their dashboards.</param>
    /// <param name="dataDirectory">Has a folder for each node. The default is <c>data/NAME</c> in the folder of the AppHost.</param>
    public static ActorsCluster AddActorsCluster<TProject>(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int nodes = 3, int port = 4051, int dashboardPort = 8081,
        string? dataDirectory = null) where TProject : IProjectMetadata, new()
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, MaxNodes);
        if (builder.ExecutionContext.IsPublishMode)
            return new ActorsCluster(name, [ReferenceExpression.Create($"{builder.AddParameter($"{name}-seed").Resource}")]);

        var folder = Path.GetFullPath(dataDirectory ?? Path.Combine("data", name), builder.AppHostDirectory);
        var addresses = Enumerable.Range(port, nodes).Select(each => new IPEndPoint(IPAddress.Loopback, each).ToString()).ToList();
        var cluster = new ActorsCluster(name, addresses.ConvertAll(address => ReferenceExpression.Create($"{address}")));
        cluster.Nodes = [.. Enumerable.Range(0, nodes).Select(AddNode)];
        return cluster;

        // A launch profile would give all nodes the same ports. A proxy would hide the closed port of a dead node.
        IResourceBuilder<ProjectResource> AddNode(int index)
        {
            var node = builder.AddProject<TProject>($"{name}-{NameOf(index)}", launchProfileName: null)
                .WithHttpEndpoint()
                .WithHttpEndpoint(dashboardPort + index, name: Dashboard, env: "Actors__Http__Port", isProxied: false)
                .WithUrlForEndpoint(Dashboard, link => link.DisplayText = "Actors dashboard")
                .WithHttpHealthCheck("/healthz/ready", endpointName: Dashboard)
                .WithReference(cluster)
                .WithEnvironment("DOTNET_ENVIRONMENT", builder.Environment.EnvironmentName)
                .WithEnvironment("Actors__Node", NameOf(index))
                .WithEnvironment("Actors__Address", addresses[index])
                .WithEnvironment("Actors__DataDirectory", Path.Combine(folder, NameOf(index)));
            for (var initial = 0; initial < Math.Min(nodes, MaxInitialNodes); initial++)
                node.WithEnvironment($"Actors__InitialNodes__{initial}", NameOf(initial));
            return node;
        }
    }

    /// <summary>Gives a front end that calls <c>AddActorsClient</c> the name and the seeds of a cluster.</summary>
    public static IResourceBuilder<T> WithReference<T>(this IResourceBuilder<T> builder, ActorsCluster cluster)
        where T : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(cluster);
        foreach (var (index, seed) in cluster.Seeds.Index())
            builder.WithEnvironment($"Actors__Seeds__{index}", seed);
        foreach (var node in cluster.Nodes)
            builder.WithReferenceRelationship(node.Resource);
        return builder.WithEnvironment("Actors__Cluster", cluster.Name);
    }

    private static string NameOf(int index) => $"n{index + 1}";
}
