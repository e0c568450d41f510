using System.Net;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Benchmarks.Servers;

/// <summary>An application that embeds a node with one group. It sets only names, addresses, its folder and the log level.</summary>
internal static class Application
{
    private const string Cluster = "demo";
    private const string Group = "default";

    public static async Task RunAsync(string folder, IPEndPoint own, List<IPEndPoint> all)
    {
        var options = new ReplicationOptions { Cluster = Cluster, Node = $"n{all.IndexOf(own) + 1}", DataDirectory = folder };
        foreach (var (i, address) in all.Index())
            options.Nodes[$"n{i + 1}"] = $"{address}";
        options.AddGroup(Group, () => new KeyValueMachine());
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka(Cluster, akka => akka
            .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
            .WithRemoting($"{own.Address}", own.Port)
            .WithReplication(options));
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
