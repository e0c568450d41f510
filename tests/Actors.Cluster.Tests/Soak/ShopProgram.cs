using Actors.Carts;
using Actors.Hosting.Http;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Actors.Cluster.Tests.Soak;

/// <summary>A web application with the sample's persistent carts under sharding, the HTTP API and metrics.</summary>
internal static class ShopProgram
{
    public const string Api = "/actors";

    private const int Port = 4051;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    public static async Task RunAsync(string node, string folder, string settings)
    {
        var hosts = Deployment.ShopNames.ToDictionary(name => name, name => Network.Address(Deployment.NumberOf(name)));
        var hocon = $$"""
            akka { log-dead-letters = off, cluster.retry-unsuccessful-join-after = 1 s }
            akka.cluster.sharding.remember-entities-store = eventsourced
            actors {
              cluster = shop, node = {{node}}, data-directory = "{{folder}}", insecure = on
              groups.default.log-limit-bytes = 8 MiB
              backup { to = shop-backups, hold-limit = 3 s }
              {{settings}}
            }
            """;
        using var metrics = Sdk.CreateMeterProviderBuilder().AddMeter("Actors").AddPrometheusExporter().Build();
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddSingleton(metrics).AddNode().AddReplicationApi(api => api.AllowUnauthenticated = true);
        builder.Services.AddAkka("shop", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .AddHocon(hocon, HoconAddMode.Prepend)
            .WithRemoting(hosts[node], Port)
            .WithClustering(new ClusterOptions { SeedNodes = [.. hosts.Values.Select(host => $"akka.tcp://shop@{host}:{Port}")] })
            .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), new Cart.Extractor(), new ShardOptions { RememberEntities = true }));

        await using var shop = builder.Build();
        shop.UseOpenTelemetryPrometheusScrapingEndpoint();
        shop.MapReplication(Api);
        shop.MapGet("/carts/{id}", (IRequiredActor<Cart> carts, string id) => AskAsync(carts, new Cart.Show(id)));
        shop.MapPost("/carts/{id}/{item}", (IRequiredActor<Cart> carts, string id, string item) => AskAsync(carts, new Cart.Add(id, item)));
        shop.MapPut(Faults.BallastPath, async (IReplication replication) =>
        {
            await new KeyValueClient(replication.Group(new GroupId("default")))
                .TryPutAsync("ballast"u8.ToArray(), new byte[Faults.BallastBytes]);
        });
        await await Task.WhenAny(shop.RunAsync($"http://{hosts[node]}:{Machine.HttpPort}"), Task.Run(Console.In.ReadToEnd));      // the input ends with the run
    }

    private static async Task<IResult> AskAsync(IRequiredActor<Cart> carts, Cart.ToCart message)
    {
        try
        {
            return Results.Text(string.Join(' ', (await carts.ActorRef.Ask<Cart.Contents>(message, Patience)).Items));
        }
        catch (AskTimeoutException)
        {
            return Results.StatusCode(504);
        }
    }
}
