using System.Diagnostics;

namespace Actors.Cluster.Tests;

/// <summary>An application that replicates nothing itself, in a network namespace of its own. Needs root.</summary>
[Collection(nameof(Undisturbed))]
public sealed class ClientTests(ITestOutputHelper output)
{
    private const int Nodes = 3;
    private const int Client = Nodes + 1;

    // TCP repeats lost packets after 0.2 s, and doubles the time after each attempt. A connection from before the cut tries again after 25 s and 51 s.
    private static readonly TimeSpan Cut = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);

    [LongFact]
    public async Task A_client_is_served_again_soon_after_a_cut_of_the_network()
    {
        Needs.RootAndNetworkNamespaces();
        using var scratch = new Scratch();
        using var network = Network.Create(Network.OfThisProcess, Client);
        await RealCluster.WithAsync(output, async _ =>
        {
            using var client = new LoggedProcess(
                ["ip", "netns", "exec", network.Namespace(Client), .. ClientProgram.CommandLine(Enumerable.Range(1, Nodes).Select(n => $"{Network.Address(n)}:4051"))],
                scratch.File("client.log"),
                scratch.File("."));
            client.Start();
            await ServedAsync(client);

            network.Cut(Client);
            await Task.Delay(Cut);
            network.Heal(Client);
            var clock = Stopwatch.StartNew();
            await ServedAsync(client);

            output.WriteLine($"served {clock.Elapsed.TotalSeconds:0.0} s after a cut of {Cut.TotalSeconds} s");
            Assert.True(clock.Elapsed < Tolerance, $"served only {clock.Elapsed.TotalSeconds:0.0} s after the network was back\n{client.Log}");
        }, network);
    }

    /// <summary>Waits for one more answer.</summary>
    private static async Task ServedAsync(LoggedProcess client)
    {
        var before = client.Log.Length;
        await RealCluster.UntilAsync("a request of the client is answered", () => client.Log[before..].Contains(ClientProgram.Served, StringComparison.Ordinal));
    }
}
