using System.Globalization;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Carts;

/// <summary>One of three nodes, as a process. It answers commands on its standard input.</summary>
public static class CartNode
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Starts this program as a node, with the arguments of <see cref="RunAsync"/>.</summary>
    public static NodeProcess Start(string node, IReadOnlyList<int> ports, string folder)
    {
        // A test runs the story in its own process. The nodes always run this program.
        string[] program = Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet" ? ["exec", typeof(CartNode).Assembly.Location] : [];
        return new NodeProcess([Environment.ProcessPath!, .. program, node, folder, .. ports.Select(port => port.ToString(CultureInfo.InvariantCulture))], Path.Combine(folder, $"{node}.log"));
    }

    /// <summary>Runs the node until its input ends.</summary>
    /// <param name="node">n1, n2 or n3.</param>
    /// <param name="ports">The ports of the three nodes. On a fourth one, this node serves the page and the commands.</param>
    /// <param name="folder">The folder that holds a folder for each node.</param>
    /// <param name="keepsOldForm">True for a roll-out beside nodes that do not read the declared names yet.</param>
    public static async Task RunAsync(string node, IReadOnlyList<int> ports, string folder, bool keepsOldForm = false)
    {
        var addresses = ports.Take(3).Index().ToDictionary(port => $"n{port.Index + 1}", port => $"127.0.0.1:{port.Item}");
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().AddSimpleConsole(console => console.SingleLine = true).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddAkka("shop", akka => WithApi(akka, ports)
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .AddHocon("akka.cluster.retry-unsuccessful-join-after = 1 s", HoconAddMode.Prepend)      // a restarted node is refused until its old member is removed
            .WithRemoting("127.0.0.1", ports[node[1] - '1'])
            .WithClustering(new ClusterOptions { SeedNodes = [.. addresses.Values.Select(address => $"akka.tcp://shop@{address}")] })
            .WithReplication(options =>
            {
                (options.Cluster, options.Node, options.DataDirectory) = ("shop", node, Path.Combine(folder, node));
                foreach (var (name, address) in addresses)
                    options.Nodes[name] = address;
            })
            .WithNamedTypes<Cart.IMessage>(names => names.ReadOnly = keepsOldForm)
            .WithReplicatedPersistence()
            .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), new Cart.Extractor(), new ShardOptions { RememberEntities = true }));
        using var host = builder.Build();
        await host.StartAsync();
        var carts = await host.Services.GetRequiredService<IRequiredActor<Cart>>().GetAsync();
        while (await Console.In.ReadLineAsync() is { } line)
            await Console.Out.WriteLineAsync(await AnswerAsync(carts, line.Split(' ')));
    }

    private static AkkaConfigurationBuilder WithApi(AkkaConfigurationBuilder akka, IReadOnlyList<int> ports) =>
        ports is [_, _, _, var port] ? akka.WithReplicationApi(port) : akka;

    private static async Task<string> AnswerAsync(IActorRef carts, string[] command)
    {
        switch (command)
        {
            case ["add", var id, var item]:
                return string.Join(' ', (await carts.Ask<Cart.Contents>(new Cart.Add(id, item), Patience)).Items);
            case ["offer", var item, .. var ids]:       // adds the item to many carts at once, and names the carts that have confirmed it within a second
                var answers = Array.ConvertAll(ids, id => carts.Ask<Cart.Contents>(new Cart.Add(id, item), TimeSpan.FromSeconds(1)));
                await ((Task)Task.WhenAll(answers)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return string.Join(' ', ids.Where((_, i) => answers[i].IsCompletedSuccessfully));
            case ["show", var id]:
                return string.Join(' ', (await carts.Ask<Cart.Contents>(new Cart.Show(id), Patience)).Items);
            case ["awake"]:
                var state = await carts.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, Patience);
                return state.Shards.Sum(shard => shard.EntityIds.Count).ToString(CultureInfo.InvariantCulture);
            default:
                return "write: add CART ITEM, offer ITEM CART..., show CART, or awake";
        }
    }
}
