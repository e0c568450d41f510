using Actors.Carts;
using Actors.Hosting.Http;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>A web application with every kind of group. It names no address of a node: its own Akka cluster finds them.</summary>
internal static class GrowingShop
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public static async Task RunAsync(string node, int port, IEnumerable<string> akkaSeeds)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning)
            .AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddReplicationApi(api => api.AllowUnauthenticated = true);
        builder.Services.AddNode().AddAkka("shop", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .AddHocon(Settings(node), HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", port)
            .WithClustering(new ClusterOptions { SeedNodes = [.. akkaSeeds.Select(seed => $"akka.tcp://shop@127.0.0.1:{seed}")] })
            .WithReplicatedLease());

        await using var shop = builder.Build();
        shop.MapReplication("/actors");
        shop.MapPost("/actors/cart/{item}", AddAsync);
        shop.MapPost("/actors/lease", (ActorSystem system) => TakeTurnAsync(system, node));
        await await Task.WhenAny(shop.RunAsync($"http://127.0.0.1:{port + 1}"), Task.Run(Console.In.ReadToEnd));    // until the test ends
    }

    private static string Settings(string node) => $$"""
        akka.log-dead-letters = off
        actors {
          cluster = shop, node = {{node}}, data-directory = {{node}}
          initial-nodes = [n1, n2, n3]
          groups.ledger.protocol = chain
          keyspaces.orders.shards = 3
          broadcast.news { reliability = reliable, ordering = fifo, views = agreed }
        }
        """;

    // Each request recovers the cart from the journal.
    private static async Task<string> AddAsync(ActorSystem system, string item)
    {
        var cart = system.ActorOf(Props.Create(() => new Cart("one")));
        var contents = await cart.Ask<Cart.Contents>(new Cart.Add("one", item), Patience);
        await cart.GracefulStop(Patience);
        return string.Join(' ', contents.Items);
    }

    private static async Task<IResult> TakeTurnAsync(ActorSystem system, string node)
    {
        var lease = (ReplicatedLease)LeaseProvider.Get(system).GetLease("turn", ReplicatedLease.ConfigPath, node);
        if (!await lease.Acquire())
            return Results.Conflict();
        var token = lease.FencingToken;
        return await lease.Release() ? Results.Text($"{token}") : Results.Conflict();
    }
}
