using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Carts;

/// <summary>The carts as a web application on client nodes, for <c>config/kubernetes</c>. Its routes have no login.</summary>
internal static class CartPod
{
    private const int AkkaPort = 4053;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public static async Task RunAsync(string file)
    {
        var config = ConfigFile.Load(file);
        var host = HostOf(IPAddress.Parse(config.GetString("carts.host")));
        var shards = new ShardOptions { LeaseImplementation = new ReplicatedLeaseOption() };
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddSimpleConsole(console => console.SingleLine = true);
        builder.Services.AddHealthChecks();
        builder.Services.AddAkka("carts", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .AddHocon(config, HoconAddMode.Prepend)
            .AddHocon("akka.cluster.shutdown-after-unsuccessful-join-seed-nodes = 60 s", HoconAddMode.Prepend)
            .WithRemoting(host, AkkaPort)
            .WithClustering()
            .WithReplicationProbes()
            .WithReplicatedLease()
            .WithHealthCheck("member", (system, _, _) => Task.FromResult(HealthOf(Cluster.Get(system).SelfMember)), tags: ["serving"])
            .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), new Cart.Extractor(), shards));

        // The block actors of the HOCON makes it a client node.
        builder.Services.AddReplication(
            builder.Configuration, actors => actors.FastFailover = actors.RequireNames = actors.RestrictRemoting = false);

        await using var app = builder.Build();
        app.MapHealthChecks("/healthz/live", new() { Predicate = check => check.Tags.Contains("live") });
        app.MapHealthChecks("/healthz/serving", new() { Predicate = check => check.Tags.Contains("serving") });
        app.MapGet("/carts/{id}", (ActorSystem system, string id) => AskAsync(system, new Cart.Show(id)));
        app.MapPost("/carts/{id}/{item}", (ActorSystem system, string id, string item) => AskAsync(system, new Cart.Add(id, item)));
        app.MapPost("/stocktaking", TakeStockAsync);
        app.Urls.Add($"http://{host}:8080");
        await app.StartAsync();
        await JoinAsync(app.Services.GetRequiredService<ActorSystem>(), config.GetString("carts.peers"), app.Lifetime.ApplicationStopping);
        await app.WaitForShutdownAsync();
    }

    // Akka and URLs need an IPv6 address in brackets.
    private static string HostOf(IPAddress ip) => ip.AddressFamily is AddressFamily.InterNetworkV6 ? $"[{ip}]" : $"{ip}";

    private static HealthCheckResult HealthOf(Member self) =>
        self.Status is MemberStatus.Up ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy($"the member is {self.Status}");

    private static Task<Cart.Contents> AskAsync(ActorSystem system, Cart.ToCart message) =>
        ActorRegistry.For(system).Get<Cart>().Ask<Cart.Contents>(message, Patience);

    private static Lease LeaseOf(ActorSystem system, string name) =>
        LeaseProvider.Get(system).GetLease(name, ReplicatedLease.ConfigPath, $"{Cluster.Get(system).SelfUniqueAddress}");

    /// <summary>Work that only one pod may do at a time. The answer has the machine's clock at its beginning and its end.</summary>
    private static async Task<IResult> TakeStockAsync(ActorSystem system)
    {
        var lease = LeaseOf(system, "stocktaking");
        if (!await lease.Acquire())
            return Results.Conflict();
        var from = Stopwatch.GetTimestamp();
        await Task.Delay(300);
        var (to, wasHeld) = (Stopwatch.GetTimestamp(), lease.CheckLease());
        await lease.Release();
        return wasHeld ? Results.Ok(new { from, to }) : Results.Conflict();
    }

    // Akka lets only the first seed begin a cluster, when no other seed answers. A lease chooses that pod.
    private static async Task JoinAsync(ActorSystem system, string peers, CancellationToken stop)
    {
        for (var cluster = Cluster.Get(system); !stop.IsCancellationRequested; await Task.Delay(1000, CancellationToken.None))
        {
            try
            {
                Address[] first = await LeaseOf(system, "first-seed").Acquire() ? [cluster.SelfAddress] : [];
                var family = IPAddress.Parse(cluster.SelfAddress.Host!).AddressFamily;
                var found = await Dns.GetHostAddressesAsync(peers, family, CancellationToken.None);
                Address[] seeds = [.. first, .. found.Select(ip => cluster.SelfAddress.WithHost(HostOf(ip))).Except([cluster.SelfAddress])];
                if (seeds.Length == 0)
                    continue;
                cluster.JoinSeedNodes(seeds);
                return;
            }
            catch (Exception e) when (e is LeaseException or SocketException)
            {
                await Console.Error.WriteLineAsync($"this pod cannot join yet: {e.Message}", CancellationToken.None);
            }
        }
    }
}
