using System.Text;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Cluster.Tests;

/// <summary>A program that this assembly runs as a separate process: an application with a client, as in the documentation of <see cref="ReplicationClient"/>.</summary>
internal static class ClientProgram
{
    /// <summary>The line that it prints for each request that was answered.</summary>
    public const string Served = "served";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <param name="seeds">Each as <c>10.0.0.1:4051</c>.</param>
    public static IReadOnlyList<string> CommandLine(IEnumerable<string> seeds) => [.. Program.CommandLine, "client", .. seeds];

    public static async Task RunAsync(string[] seeds)
    {
        var options = new ConnectionOptions { Insecure = true };
        await using var connection = await ReplicationClient.ConnectAsync(string.Join(',', seeds), options);
        var group = connection.KeyValue("default");
        while (true)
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
