using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Persistence;
using Actors.Persistence.Projections;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Pattern;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Bank;

/// <summary>One of the bank's three nodes.</summary>
public static class BankNode
{
    /// <summary>Runs the node until it is stopped.</summary>
    /// <param name="node">n1, n2 or n3.</param>
    /// <param name="folder">It gets a folder for each node, and one for backups.</param>
    /// <param name="firstPort">The nodes use three ports from this one, the next three for HTTP, and pay at the seventh.</param>
    /// <param name="restores">True when a new cluster must begin with the newest backup.</param>
    public static async Task RunAsync(string node, string folder, int firstPort, bool restores)
    {
        var addresses = Enumerable.Range(0, 3).ToDictionary(i => $"n{i + 1}", i => $"127.0.0.1:{firstPort + i}");
        var (port, backups) = (firstPort + node[1] - '1', Path.Combine(folder, "backups"));
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning)
            .AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddReplication().AddReplicationApi(api => api.AllowUnauthenticated = true);
        builder.Services.AddSingleton(_ => new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{firstPort + 6}") });
        builder.Services.AddAkka("bank", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithRemoting("127.0.0.1", port)
            .WithClustering(new ClusterOptions { SeedNodes = [.. addresses.Values.Select(address => $"akka.tcp://bank@{address}")] })
            .WithReplication(options =>
            {
                (options.Cluster, options.Node, options.DataDirectory) = ("bank", node, Path.Combine(folder, node));
                foreach (var (name, address) in addresses)
                    options.Nodes[name] = address;
                options.AddKeyspace<Account, AccountCommand, Statement>(Account.Keyspace, keyspace => keyspace with { Shards = 2 });
                options.Backup = new() { To = backups, Every = TimeSpan.FromSeconds(10), Keep = TimeSpan.FromHours(1) };
                options.RestoreFrom = restores ? backups : "";
            })
            .WithEffectHandler<CardPayments>(Account.Keyspace, new() { CallTimeout = TimeSpan.FromSeconds(5) })
            .WithNamedTypes<IBankEvent>()
            .WithReplicatedPersistence()
            .WithProjection<OrderBook>("totals", Source.All)
            .WithActors((system, registry) => registry.Register<Teller>(system.ActorOf(TellerOf(node)))));

        await using var bank = builder.Build();
        bank.MapReplication("/actors");
        bank.MapBank();
        await bank.RunAsync($"http://127.0.0.1:{port + 3}");
    }

    // A persistent actor stops when a write fails.
    private static Props TellerOf(string node) => BackoffSupervisor.Props(
        Backoff.OnStop(Props.Create(() => new Teller(node)), "teller", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), 0.2, -1));
}
