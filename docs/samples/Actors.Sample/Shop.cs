using Actors.Replication;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Sample;

/// <summary>One node of the shop: a host with an actor system, a replica of the inventory, and the application's own services.</summary>
public sealed class Shop : IAsyncDisposable
{
    private readonly IHost _host;

    private Shop(string node, IHost host)
    {
        Node = node;
        _host = host;
    }

    /// <summary>This node's name.</summary>
    public string Node { get; }

    /// <summary>The application's view of the inventory from this node.</summary>
    public Warehouse Warehouse => _host.Services.GetRequiredService<Warehouse>();

    private IReplication Replication => _host.Services.GetRequiredService<IReplication>();

    /// <summary>Starts a node.</summary>
    /// <param name="node">Its name.</param>
    /// <param name="ports">The Akka.Remote ports of all nodes, by name.</param>
    /// <param name="folder">Where the nodes keep their data, each in a folder of its own.</param>
    public static async Task<Shop> StartAsync(string node, IReadOnlyDictionary<string, int> ports, string folder)
    {
        // A real application has these settings in appsettings.json and in environment variables.
        var builder = Host.CreateApplicationBuilder(
        [
            "Actors:Cluster=shop",
            $"Actors:Node={node}",
            $"Actors:Address=127.0.0.1:{ports[node]}",
            $"Actors:DataDirectory={Path.Combine(folder, node)}",
            .. ports.Values.Select((port, i) => $"Actors:Seeds:{i}=127.0.0.1:{port}"),
            .. ports.Keys.Select((name, i) => $"Actors:InitialNodes:{i}={name}"),
        ]);
        builder.Logging.ClearProviders();
        builder.AddActors("shop", shop => shop.AddGroup<Inventory>(Warehouse.Group));
        builder.Services.AddSingleton<Warehouse>();
        var host = builder.Build();
        await host.StartAsync();
        return new Shop(node, host);
    }

    /// <summary>Waits until this node's replica is a member and knows its primary.</summary>
    public async Task ReadyAsync()
    {
        var health = _host.Services.GetRequiredService<HealthCheckService>();
        while ((await health.CheckHealthAsync(check => check.Tags.Contains("ready"))).Status != HealthStatus.Healthy)
            await Task.Delay(50);
    }

    /// <summary>The node whose replica is the primary of the inventory, as the replicas themselves say.</summary>
    public async Task<string> PrimaryAsync()
    {
        var statuses = await Replication.StatusAsync(TimeSpan.FromMilliseconds(500));
        return statuses.Where(s => s.Group.Value == Warehouse.Group && s.Role is ReplicaRole.Primary).MaxBy(s => s.Epoch)?.Node.Value
            ?? throw new InvalidOperationException("there is no primary");
    }

    /// <summary>Ends the actor system on the spot: nothing is handed over, no goodbye is said. The data stays.</summary>
    public async Task KillAsync()
    {
        var system = (ExtendedActorSystem)_host.Services.GetRequiredService<ActorSystem>();
        system.Abort();
        await system.WhenTerminated;
        await DisposeAsync();
    }

    /// <summary>Stops the node in good order: it hands over what it leads and leaves the cluster.</summary>
    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
