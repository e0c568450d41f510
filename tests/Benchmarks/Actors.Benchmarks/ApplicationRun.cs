using System.Text.Json;
using Actors.Benchmarks.Systems;
using Actors.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.Hosting;

namespace Actors.Benchmarks;

/// <param name="Node">Node 1 measures. Nodes 2 and 3 only hold replicas.</param>
internal abstract record ApplicationOrder(string Folder = "", int Node = 1)
{
    public IReadOnlyList<int> Ports { get; init; } = [];
}

/// <summary>Runs an application with default settings on three processes, and prints its figures.</summary>
internal static class ApplicationRun
{
    public static async Task RunAsync<TOrder>(string command, string title, TOrder order, Report report, CancellationToken cancellation)
        where TOrder : ApplicationOrder
    {
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");        // with profiles, the runtime still compiles after the warm-up
        var rows = await MeasureAsync<TOrder, List<string[]>>(
            Machine.Loopback, command, order with { Folder = report.DataFolder }, cancellation);
        Report.Table(title, ["subject", "figure"], rows);
        report.Close(rows);
    }

    /// <summary>Starts the three processes, and returns the result of the first.</summary>
    public static async Task<TResult> MeasureAsync<TOrder, TResult>(
        Machine machine, string command, TOrder order, CancellationToken cancellation) where TOrder : ApplicationOrder
    {
        order = order with { Ports = Ports.Free(3) };
        using ServerProcess second = Replica(2), third = Replica(3);
        second.Start();
        third.Start();
        try
        {
            return await ChildProgram.RunAsync<TOrder, TResult>(machine, command, order, cancellation);
        }
        catch (BenchmarkException) when (Array.Find([second, third], node => node.HasExited) is { } ended)
        {
            throw new BenchmarkException($"{ended.Name} exited: {ended.Tail}");
        }

        ServerProcess Replica(int node) => new(
            $"n{node}", machine.CommandLine([.. ChildProgram.CommandLine, command, JsonSerializer.Serialize(order with { Node = node })]));
    }

    /// <summary>Starts the node of this process. It returns only on node 1.</summary>
    public static async Task<IHost> StartNodeAsync(
        ApplicationOrder order, Action<ReplicationOptions> add, CancellationToken cancellation,
        Action<AkkaConfigurationBuilder>? more = null)
    {
        var name = $"n{order.Node}";
        var options = new ReplicationOptions { Cluster = "bench", Node = name, DataDirectory = Path.Combine(order.Folder, name) };
        foreach (var (index, port) in order.Ports.Index())
            options.Nodes[$"n{index + 1}"] = $"127.0.0.1:{port}";
        add(options);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("bench", akka =>
        {
            akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", order.Ports[order.Node - 1]).WithNodePart(options);
            more?.Invoke(akka);
        });
        var host = builder.Build();
        await host.StartAsync(cancellation);
        if (order.Node > 1)
            await Task.Delay(Timeout.Infinite, cancellation);
        return host;
    }
}
