using System.Net;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Benchmarks.Servers;

/// <summary>An application that embeds a node with one group. It sets only names, addresses and its folder.</summary>
internal static class Application
{
    private const string Cluster = "demo";
    private const string Group = "default";

    public static async Task RunAsync(string folder, IPEndPoint own, List<IPEndPoint> all)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var settings = builder.Configuration.GetSection("Actors");
        (settings["Cluster"], settings["Node"], settings["DataDirectory"]) = (Cluster, $"n{all.IndexOf(own) + 1}", folder);
        foreach (var (i, address) in all.Index())
            settings[$"Nodes:n{i + 1}"] = $"{address}";
        builder.AddActors(Cluster, actors => actors.AddGroup<KeyValueMachine>(Group));
        using var host = builder.Build();
        await host.StartAsync();
        var replication = host.Services.GetRequiredService<ActorSystem>().GetReplication();
        while ((await replication.StatusAsync(new GroupId(Group), TimeSpan.FromSeconds(1))).Count(IsInWholeView) < all.Count)
            await Task.Delay(100);
        Console.WriteLine("ready");
        await host.WaitForShutdownAsync();

        bool IsInWholeView(ReplicaStatus replica) =>
            replica.Role is ReplicaRole.Primary or ReplicaRole.Backup && replica.Members.Count == all.Count;
    }
}
