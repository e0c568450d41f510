using System.Diagnostics;

namespace Actors.Cluster.Tests;

/// <summary>A node that is told to stop.</summary>
[Collection(nameof(Undisturbed))]
[Gate]
public class StopTests(ITestOutputHelper output)
{
    /// <summary>What <c>docker stop</c> waits before it kills.</summary>
    private static readonly TimeSpan DockerLimit = TimeSpan.FromSeconds(10);

    [SkippableFact]
    public async Task A_node_stops_in_time_while_another_one_is_down()
    {
        using var folder = new Scratch();
        await File.WriteAllTextAsync(folder.File("least.conf"), "actors { cluster = demo, groups.default { } }\nakka.loglevel = DEBUG");
        using var cluster = RealCluster.Stopped(folder.File("least.conf"));
        await cluster.PrintingLogsAsync(output, async () =>
        {
            cluster.StartAll();
            await cluster.WholeAsync();
            await cluster.JoinedAsync();
            cluster.Nodes[2].Kill();

            foreach (var node in cluster.Nodes.Take(2))
            {
                var clock = Stopwatch.StartNew();
                Assert.Equal(0, await node.TerminateAsync(DockerLimit));
                output.WriteLine($"{node} stopped after {clock.Elapsed.TotalSeconds:f1} s");
            }
        });
    }
}
