using Actors.Carts;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication.KeyValue;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Cluster.Tests;

/// <summary>A client node in this process. It has no Akka.Remote, so no node can open a connection to it.</summary>
internal sealed class ClientApplication(IHost host) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(40);

    public ActorSystem System => host.Services.GetRequiredService<ActorSystem>();

    /// <param name="settings">The content of the block <c>actors</c>.</param>
    public static async Task<ClientApplication> StartAsync(string settings, Action<ActorsBuilder>? declare = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddHealthChecks();
        var hocon = $"akka.loglevel = WARNING, actors {{ {settings} }}";
        builder.Services.AddAkka("application", akka => akka.AddHocon(hocon, HoconAddMode.Prepend)).AddNode(declare);
        var host = builder.Build();
        await host.StartAsync();
        return new ClientApplication(host);
    }

    public KeyValueClient Group(string name) => new(System.GetReplication().Group(new GroupId(name)));

    public KeyValueClient Keyspace(string name) => new(System.GetReplication().Keyspace(name).Keys);

    /// <summary>Recovers a cart, adds an item, and returns all its items.</summary>
    public async Task<string> AddAsync(string id, string item)
    {
        var cart = System.ActorOf(Props.Create(() => new Cart(id)));
        var contents = await cart.Ask<Cart.Contents>(new Cart.Add(id, item), Patience);
        await cart.GracefulStop(Patience);
        return string.Join(' ', contents.Items);
    }

    /// <summary>Waits until the health check has this status, and a description with this text.</summary>
    public async Task AwaitHealthAsync(HealthStatus status, string text = "")
    {
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        await new Poller(Patience, intervalMs: 100).UntilAsync(
            ReadAsync, health => health.Status == status && health.Text.Contains(text, StringComparison.Ordinal), $"{status} {text}");

        async Task<(HealthStatus Status, string Text)> ReadAsync()
        {
            var health = (await checks.CheckHealthAsync(check => check.Name == "replication")).Entries.Single().Value;
            return (health.Status, $"{health.Description}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }
}
