using System.Text;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Cluster.Tests;

/// <summary>A program that this assembly runs as a separate process: an application with a client, as in the documentation of <see cref="ReplicationClient"/>.</summary>
internal static class ClientProgram
{
    /// <summary>The line that it prints for each request that was answered.</summary>
    public const string Served = "served";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>How it is called: its own address, and the nodes as <c>n1=10.0.0.1:4051</c>.</summary>
    public static IReadOnlyList<string> CommandLine(string host, IEnumerable<string> nodes) => [.. Program.CommandLine, "client", host, .. nodes];

    public static async Task RunAsync(string[] args)
    {
        using var system = ActorSystem.Create("demo", ConfigurationFactory
            .ParseString($$"""akka { loglevel = WARNING, actor.provider = remote, remote.dot-netty.tcp { hostname = {{args[0]}}, port = 0 } }""")
            .WithFallback(ActorsConfig.Default));
        var nodes = args.Skip(1).Select(node => node.Split('=')).ToDictionary(node => node[0], node => node[1]);
        var group = new KeyValueClient(ReplicationClient.Connect(system, nodes, "default"));
        while (!system.WhenTerminated.IsCompleted)
        {
            _ = ReadAsync(group);
            await Task.Delay(Pause);
        }
    }

    private static async Task ReadAsync(KeyValueClient group)
    {
        if ((await group.TryGetAsync(Encoding.UTF8.GetBytes("key"))).Outcome is Outcome.Ok)
            Console.WriteLine(Served);
    }
}
