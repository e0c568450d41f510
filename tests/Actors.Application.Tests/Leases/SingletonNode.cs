using System.Diagnostics;
using System.Globalization;
using Actors.Hosting;
using Actors.Application.Tests.NamedTypes;
using Actors.Application.Tests.NewAkka;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>A node of <see cref="SingletonTests"/>. Its arguments are its number, a folder and HOCON. It ends with its input.</summary>
internal static class SingletonNode
{
    public static Task Main(string[] args) => args switch
    {
        [RollOutNode.Command, .. var rest] => RollOutNode.RunAsync(rest),
        [BlockingNode.Command, .. var rest] => BlockingNode.RunAsync(rest),
        [RenamedAkkaNode.Command, .. var rest] => RenamedAkkaNode.RunAsync(rest),
        [CarelessProgram.Command, .. var rest] => CarelessProgram.RunAsync(rest),
        _ => RunAsync(args),
    };

    private static async Task RunAsync(string[] args)
    {
        var (node, folder) = (int.Parse(args[0], CultureInfo.InvariantCulture), args[1]);
        var answers = Console.Out;
        Console.SetOut(Console.Error);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("shop", akka => akka
            .WithRemoting(Network.Address(node), 4051)
            .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://shop@{Network.Address(1)}:4051"], MinimumNumberOfMembers = 3 })
            .WithNodePart(options =>
            {
                (options.Cluster, options.Node, options.DataDirectory, options.Insecure) = ("shop", $"n{node}", Path.Combine(folder, $"n{node}"), true);
                for (var each = 1; each <= 3; each++)
                    options.Nodes[$"n{each}"] = ReplicationOptions.FromCluster;
            })
            .WithReplicatedLease()
            .WithSingleton<Worker>(
                "worker",
                Props.Create(() => new Worker(Path.Combine(folder, $"{node}.work"))),
                new ClusterSingletonOptions { LeaseImplementation = new ReplicatedLeaseOption(), LeaseRetryInterval = TimeSpan.FromSeconds(1) })
            .AddHocon(args[2], HoconAddMode.Prepend)
            .WithActors((system, _) => Akka.Cluster.Cluster.Get(system).RegisterOnMemberUp(() => answers.WriteLine("up"))));
        using var host = builder.Build();
        await host.StartAsync();
        await Console.In.ReadToEndAsync();
    }

    /// <summary>Writes the machine's monotonic time to a file, every 20 ms of its life.</summary>
    private sealed class Worker(string file) : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart() => Timers.StartPeriodicTimer("work", "work", TimeSpan.FromMilliseconds(20));

        protected override void OnReceive(object message) => File.AppendAllText(file, $"{Stopwatch.GetTimestamp()}\n");
    }
}
