using System.Globalization;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Carts;

/// <summary>One of three nodes, as a process. It answers commands on its standard input.</summary>
public static class CartNode
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Starts this program as a node, with the arguments of <see cref="SettingsOf"/>.</summary>
    public static NodeProcess Start(string node, IReadOnlyList<int> ports, string folder)
    {
        // A test runs the story in its own process. The nodes always run this program.
        string[] program = Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet" ? ["exec", typeof(CartNode).Assembly.Location] : [];
        return new NodeProcess([Environment.ProcessPath!, .. program, node, folder, .. ports.Select(port => port.ToString(CultureInfo.InvariantCulture))], Path.Combine(folder, $"{node}.log"));
    }

    /// <summary>The settings of a node, as they would be in appsettings.json or in environment variables.</summary>
    /// <param name="node">n1, n2 or n3.</param>
    /// <param name="ports">The ports of the three nodes. On a fourth one, this node serves the dashboard and the commands.</param>
    /// <param name="folder">The folder that holds a folder for each node.</param>
    public static string[] SettingsOf(string node, IReadOnlyList<int> ports, string folder) =>
    [
        "Actors:Cluster=shop",
        $"Actors:Node={node}",
        $"Actors:Address=127.0.0.1:{ports[node[1] - '1']}",
        $"Actors:DataDirectory={Path.Combine(folder, node)}",
        $"Actors:Http:Port={(ports.Count > 3 ? ports[3] : null)}",
        "Actors:Insecure=true",     // the commands need no token, and all ports are on loopback
        .. Enumerable.Range(0, 3).Select(i => $"Actors:Seeds:{i}=127.0.0.1:{ports[i]}"),
        .. Enumerable.Range(0, 3).Select(i => $"Actors:InitialNodes:{i}=n{i + 1}"),
    ];

    /// <summary>Runs the node until its input ends.</summary>
    /// <param name="settings">As of <see cref="SettingsOf"/>.</param>
    /// <param name="configure">Changes the node's features.</param>
    public static async Task RunAsync(string[] settings, Action<ActorsBuilder> configure)
    {
        var builder = Host.CreateApplicationBuilder(settings);
        builder.Logging.ClearProviders().AddSimpleConsole(console => console.SingleLine = true).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);

        // An application of Akka.Hosting as it is today, and the one call that gives it a journal.
        var sharding = new ShardOptions { RememberEntities = true, RememberEntitiesStore = RememberEntitiesStore.Eventsourced };
        builder.Services.AddAkka("shop", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), new Cart.Extractor(), sharding));
        builder.Services.AddReplication(builder.Configuration, actors =>
        {
            actors.FastFailover = actors.RequireNames = actors.RestrictRemoting = false;
            configure?.Invoke(actors);
        });

        using var host = builder.Build();
        await host.StartAsync();
        var carts = await host.Services.GetRequiredService<IRequiredActor<Cart>>().GetAsync();
        while (await Console.In.ReadLineAsync() is { } line)
            await Console.Out.WriteLineAsync(await AnswerAsync(carts, line.Split(' ')));
    }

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
            case ["show", var id]:      // sharding loses messages while it moves a cart, and a read is safe to repeat
                return string.Join(' ', (await carts.AskRepeating<Cart.Contents>(new Cart.Show(id), Patience)).Items);
            case ["awake"]:
                var state = await carts.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, Patience);
                return state.Shards.Sum(shard => shard.EntityIds.Count).ToString(CultureInfo.InvariantCulture);
            default:
                return "write: add CART ITEM, offer ITEM CART..., show CART, or awake";
        }
    }
}
