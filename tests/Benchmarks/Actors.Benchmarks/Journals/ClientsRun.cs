using System.Diagnostics;
using System.Text.Json;
using Actors.Benchmarks.Systems;
using Actors.Hosting;
using Actors.Membership;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Benchmarks.Journals;

/// <summary>A process in the benchmark of client nodes.</summary>
/// <param name="Node">0 for the client node.</param>
/// <param name="Seconds">The length of the measurement, and of the load before it. 0 for a node that only holds a replica.</param>
internal sealed record ClientsOrder(string Folder, IReadOnlyList<int> Ports, int Node, int Seconds);

/// <summary>The journal from a backup's node and from a client node, which is this process.</summary>
internal static class ClientsRun
{
    public const string Command = "clients-node";

    private const int Writers = 100;

    private static readonly GroupId Journal = new("persistence");

    public static async Task RunAsync(int seconds, Report report, CancellationToken cancellation)
    {
        var order = new ClientsOrder(report.DataFolder, Site.FreePorts(3), Node: 0, Seconds: 0);
        using ServerProcess first = Replica(1), second = Replica(2), third = Replica(3);
        second.Start();
        third.Start();
        var onBackup = await ChildProgram.RunAsync<ClientsOrder, double>(
            Machine.Loopback, Command, order with { Node = 1, Seconds = seconds }, cancellation);

        var clock = Stopwatch.StartNew();
        using var host = await StartAsync(order, cancellation);
        var system = host.Services.GetRequiredService<ActorSystem>();
        await JournalApplication.PersistAsync(JournalApplication.Start(system, "first"));
        var start = clock.Elapsed.TotalSeconds;
        first.Start();
        var onClient = await RateAsync(system, "client", seconds, cancellation);

        var rollOut = Task.Run(RollOutAsync, cancellation);
        var longest = (await Task.WhenAll(Enumerable.Range(0, 4).Select(i => LongestMsAsync(system, $"steady-{i}", rollOut)))).Max();
        await rollOut;
        await host.StopAsync(cancellation);
        Report.Table(
            $"A client node with {Writers} persistent actors",
            ["events/s", "on a backup's node", "ratio", "start until the first event", "longest write in a roll-out"],
            [[$"{onClient:n0}", $"{onBackup:n0}", $"{onClient / onBackup:f2}", $"{start:f2} s", $"{longest:n0} ms"]]);
        report.Close(new { onClient, onBackup, start, longest });

        ServerProcess Replica(int node) =>
            new($"n{node}", [.. ChildProgram.CommandLine, Command, JsonSerializer.Serialize(order with { Node = node })]);

        async Task RollOutAsync()
        {
            foreach (var node in (ServerProcess[])[third, second, first])
            {
                node.Stop();
                node.Start();
                await AwaitMembersAsync(system, cancellation);
            }
        }
    }

    public static async Task<double> ServeAsync(ClientsOrder order, CancellationToken cancellation)
    {
        using var host = await StartAsync(order, cancellation);
        try
        {
            await Task.Delay(order.Seconds == 0 ? Timeout.Infinite : 0, cancellation);
            return await RateAsync(host.Services.GetRequiredService<ActorSystem>(), "backup", order.Seconds, cancellation);
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }
    }

    private static async Task<double> RateAsync(ActorSystem system, string name, int seconds, CancellationToken cancellation)
    {
        await AwaitMembersAsync(system, cancellation);
        if (await system.GetReplication().TransferAsync(Journal, new NodeId("n2"), TimeSpan.FromSeconds(10)) is [_, ..] refusal)
            throw new BenchmarkException(refusal);
        await JournalApplication.RateAsync(system, $"warm-{name}", Writers, seconds);
        return await JournalApplication.RateAsync(system, name, Writers, seconds);
    }

    // A failed write stops its actor, and so ends the benchmark.
    private static async Task<double> LongestMsAsync(ActorSystem system, string id, Task until)
    {
        var (actor, longest) = (JournalApplication.Start(system, id), 0.0);
        for (var clock = Stopwatch.StartNew(); !until.IsCompleted; clock.Restart())
        {
            await JournalApplication.PersistAsync(actor);
            longest = Math.Max(longest, clock.Elapsed.TotalMilliseconds);
        }

        return longest;
    }

    private static async Task AwaitMembersAsync(ActorSystem system, CancellationToken cancellation) => await Wait.ForAsync(
        "the journal: no three members",
        [],
        async () => (await system.GetReplication().StatusAsync(Journal, TimeSpan.FromSeconds(1)))
            .Count(status => status is { Members.Count: 3, Primary.IsNone: false }) == 3 ? system : null,
        cancellation);

    private static async Task<IHost> StartAsync(ClientsOrder order, CancellationToken cancellation)
    {
        var options = new ReplicationOptions { Cluster = "bench", InitialNodes = ["n1", "n2", "n3"] };
        options.Seeds = [.. order.Ports.Select(port => $"127.0.0.1:{port}")];
        if (order.Node > 0)
            (options.Node, options.DataDirectory) = ($"n{order.Node}", Path.Combine(order.Folder, $"n{order.Node}"));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("bench", akka => (order.Node > 0 ? akka.WithRemoting("127.0.0.1", order.Ports[order.Node - 1]) : akka)
            .AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)
            .WithNodePart(options)
            .WithJournalPart());
        var host = builder.Build();
        await host.StartAsync(cancellation);
        return host;
    }
}
