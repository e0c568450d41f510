using System.Net.Sockets;
using System.Text;

namespace Actors.Cluster.Tests;

/// <summary>Real edges with a full memory or disk.</summary>
[Collection(nameof(Undisturbed))]
public sealed class EdgeSpaceTests(ITestOutputHelper output)
{
    private const int MemoryMiB = 256;

    [LongFact]
    public async Task A_single_edge_stays_within_its_idle_size_plus_five_quarters_of_its_memory()
    {
        using var folder = new Scratch();
        await using var origin = await SizedOrigin.StartAsync();
        await origin.WithEdgeAsync(folder, $"memory = {MemoryMiB} MiB", (edge, port) => ChurnAsync(edge.Pid, port));
    }

    [LongFact]
    public Task An_edge_of_a_network_stays_within_that_size_with_the_index_of_its_disk() => WithNetworkAsync(async (network, _) =>
        await ChurnAsync((await network.Up.StatusAsync())!.Nodes.Single(node => node.Name == "e1").Pid, network.Port));

    [LongFact]
    public Task An_edge_with_a_full_disk_drops_copies_to_confirm_new_settings() => WithNetworkAsync(async (network, folder) =>
    {
        Needs.RootAndMounts();
        var own = Path.Combine(Directory.GetDirectories(folder.Path, "e1", SearchOption.AllDirectories).Single(), "edge");
        using var disk = new SmallDisk(megabytes: 64);
        await network.RunAsync("stop", "e1");
        disk.Mount(own);
        await network.RunAsync("start", "e1");
        await SizedOrigin.LoadAsync(network.Port, 1_000_000, 40);
        await RealCluster.UntilAsync("all copies are on the disk", () => Copies("*.index") == 40 * 52);
        disk.Fill();

        await network.RunAsync("distribution", "create", "default-time=1d", "--origin", network.Origin, "hosts=second.test");

        Assert.Contains("second.test", await File.ReadAllTextAsync(Path.Combine(own, "state")), StringComparison.Ordinal);
        Assert.InRange(Copies("*.data"), 20_000_000, 30_000_000);

        long Copies(string files) => new DirectoryInfo(Path.Combine(own, "cache")).GetFiles(files).Sum(file => file.Length);
    });

    private static int MiBOf(int pid, string figure) => int.Parse(
        File.ReadLines($"/proc/{pid}/status")
            .Single(line => line.StartsWith(figure, StringComparison.Ordinal))[figure.Length..^2], null) / 1024;

    private Task WithNetworkAsync(Func<RealEdges, Scratch, Task> test) =>
        RealEdges.WithAsync(output, 2, $"actors.edges {{ memory = {MemoryMiB} MiB, disk = 1 GiB }}", async (network, folder) =>
        {
            await using var origin = await SizedOrigin.StartAsync();
            await network.RunAsync("distribution", "create", "default-time=1d", "--origin", origin.Url, "hosts=site.test");
            await test(network, folder);
        });

    private async Task ChurnAsync(int pid, int port)
    {
        var idle = MiBOf(pid, "VmRSS:");
        await CheckAsync(1_000, 250_000);
        await CheckAsync(100_000, 6_000);
        await CheckAsync(8_000_000, 100);
        var viewers = Enumerable.Range(0, 200).Select(_ => new TcpClient { ReceiveBufferSize = 4096 }).ToList();
        try
        {
            // Each stops reading after its first byte.
            foreach (var (number, viewer) in viewers.Index())
            {
                await viewer.ConnectAsync("127.0.0.1", port);
                await viewer.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"GET /8000000/{number} HTTP/1.1\r\nHost: site.test\r\n\r\n"));
                await viewer.GetStream().ReadExactlyAsync(new byte[1]);
            }

            await CheckAsync(10_000, 30_000);
        }
        finally
        {
            viewers.ForEach(viewer => viewer.Dispose());
        }

        async Task CheckAsync(int size, int count)
        {
            await SizedOrigin.LoadAsync(port, size, count, revisits: true);
            var peak = MiBOf(pid, "VmHWM:");
            output.WriteLine($"after {count} objects of {size} bytes: {idle} MiB idle + {peak - idle} MiB");
            Assert.InRange(peak - idle, MemoryMiB / 2, MemoryMiB * 5 / 4);
        }
    }
}
