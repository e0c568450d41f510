using System.Diagnostics;
using System.Text;

namespace Actors.Cluster.Tests;

/// <summary>
/// Damages a node's data while clients work at every node: a full disk, a wiped folder, flipped bits, a crash during a state transfer. Also kills nodes in
/// random order.
/// </summary>
[Gate]
public class DamageTests(ITestOutputHelper output)
{
    private const string SmallLog = "actors.groups.default.log-limit-bytes = 64 KiB\nactors.groups.default.transfer-chunk-bytes = 1024";
    private const string Needle = "a-needle-in-the-log";
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(1);

    [LongFact]
    public async Task A_node_whose_disk_another_program_fills_is_left_out_and_comes_back_when_there_is_space_again()
    {
        Needs.RootAndMounts();
        using var disk = new SmallDisk(megabytes: 160);
        await Workload.RunAsync(output, async (cluster, work) =>
        {
            var primary = await cluster.WholeAsync();
            var node = cluster.Nodes.First(node => node != primary);
            await node.TerminateAsync(StopLimit);
            disk.Mount(node.DataFolder);
            node.Start();
            await cluster.WholeAsync();

            // Its store fails, unless the node is left out while its log still has allocated space.
            disk.Fill();
            await RealCluster.UntilAsync($"{node} left out", async () =>
            {
                await primary.Http.PutAsync("filler", new string('x', 60_000));
                return await RoleAsync(node, node) is "out-of-service" or "learner" && HasWarned() ? node : null;
            });
            await work.ProgressAsync();

            disk.Free();
            await node.TerminateAsync(StopLimit);
            node.Start();
            await cluster.WholeAsync();
            await work.ProgressAsync();
            await node.TerminateAsync(StopLimit);
            disk.MoveBack();
            node.Start();
            await cluster.WholeAsync();

            bool HasWarned() => node.Log.Contains($"the disk of {node} is full", StringComparison.Ordinal);
        });
    }

    [LongFact]
    public Task A_node_with_a_wiped_data_folder_gets_the_state_again() => Workload.RunAsync(output, async (cluster, work) =>
    {
        for (var round = 0; round < 3; round++)
        {
            var primary = await cluster.WholeAsync();
            var node = round == 0 ? primary : cluster.Nodes.First(n => n != primary);
            node.Kill();
            Directory.Delete(node.DataFolder, recursive: true);
            await work.ProgressAsync();
            node.Start();
            await cluster.WholeAsync();
        }
    });

    [Fact]
    public Task A_bit_flipped_in_the_write_ahead_log_stops_the_node_and_repair_brings_it_back() => Workload.RunAsync(output, async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        Assert.Equal(204, (await primary.Http.PutAsync("needle", Needle)).Status);
        await work.ProgressAsync();
        var node = cluster.Nodes.First(n => n != primary);
        node.Kill();
        FlipBit(node);
        node.Start();
        Assert.Equal(3, await node.EndAsync(StartLimit));
        Assert.Contains("damaged", node.Log, StringComparison.Ordinal);
        await work.ProgressAsync();

        await NodeProgram.RunAsync(node.DataFolder, "repair", "--data", node.DataFolder).SucceedsAsync();
        node.Start();
        await cluster.WholeAsync();
        Assert.True(Directory.Exists(Path.Combine(node.DataFolder, "quarantine-1", "db")), "the damaged data is not kept");
    });

    [LongFact]
    public Task A_bit_flipped_in_an_old_log_entry_is_found_by_verify_and_repair_brings_the_node_back() => Workload.RunAsync(output, async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        Assert.Equal(204, (await primary.Http.PutAsync("needle", Needle)).Status);
        await work.ProgressAsync();
        var node = cluster.Nodes.First(n => n != primary);
        FlipBit(node);

        var other = cluster.Nodes.First(n => n != node);
        var verified = await other.CommandAsync("verify");
        output.WriteLine($"{verified}");
        Assert.Equal(1, verified.ExitCode);
        Assert.Contains($"{node} is out of service", verified.Error, StringComparison.Ordinal);
        await work.ProgressAsync();

        await node.RepairAsync().FailsAsync(2);      // the node still runs
        await node.TerminateAsync(StopLimit);
        Assert.Contains("default", await File.ReadAllLinesAsync(Path.Combine(node.DataFolder, "store", "damaged")));
        await node.RepairAsync().SucceedsAsync();
        node.Start();
        await cluster.WholeAsync();
        await other.CommandAsync("verify").SucceedsAsync();
    });

    [LongFact]
    public Task Kill_9_of_either_side_in_the_middle_of_a_state_transfer_only_delays_it() => Workload.RunAsync(output, async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        var node = cluster.Nodes.First(n => n != primary);
        node.Kill();
        for (var i = 0; i < 400; i++)
            Assert.Equal(204, (await primary.Http.PutAsync($"state-{i}", new string((char)('a' + i % 26), 50_000))).Status);

        node.Start();
        await FetchesAsync(node, 1);
        node.Kill();                            // the receiver
        node.Start();
        await FetchesAsync(node, 2);
        var sender = await RealCluster.PrimaryAsync([.. cluster.Nodes.Where(n => n != node)]);
        sender.Kill();                          // the sender; the remaining member waits for it
        sender.Start();
        await cluster.WholeAsync();
        output.WriteLine($"{node} began {Fetches(node)} transfers");
        await work.ProgressAsync();
        for (var i = 0; i < 400; i += 50)
            Assert.Equal(new string((char)('a' + i % 26), 50_000), (await node.Http.GetAsync($"state-{i}", "?read=stale")).Body);
    }, settings: SmallLog);

    /// <summary>Runs for <see cref="Chaos.Duration"/>, with a primary and two backups and with a chain.</summary>
    [LongTheory]
    [InlineData(0)]
    [InlineData(5)]
    public Task Nodes_that_are_killed_and_started_in_random_order_lose_nothing(int links) => Workload.RunAsync(
        output,
        async (cluster, work) =>
        {
            var random = new Random(Chaos.Seed(output));
            var (kills, all) = (0, 0);
            await cluster.WholeAsync();
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < Chaos.Duration;)
            {
                var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
                if (node.IsRunning)
                {
                    node.Kill();
                    kills++;
                    all += cluster.Nodes.Any(n => n.IsRunning) ? 0 : 1;
                }
                else
                    node.Start();
                await Task.Delay(random.Next(3_000));
            }

            output.WriteLine($"{kills} kills; {all} times all were dead");
            foreach (var node in cluster.Nodes.Where(n => !n.IsRunning))
                node.Start();
            await cluster.WholeAsync();
        },
        links: links);

    private static async Task<string?> RoleAsync(RealNode asked, RealNode of) =>
        (await asked.Http.StatusAsync())?.Groups.Single().Members.FirstOrDefault(member => member.Node == of.Name)?.Role;

    private static int Fetches(RealNode node) => node.Log.Split("fetches the state").Length - 1;

    private static Task FetchesAsync(RealNode node, int times) =>
        RealCluster.UntilAsync($"transfer {times} to {node}", () => Fetches(node) >= times);

    /// <summary>Flips a bit of the value that was written as <see cref="Needle"/>, in the log entry that wrote it.</summary>
    private static void FlipBit(RealNode node)
    {
        foreach (var path in Directory.EnumerateFiles(Path.Combine(node.DataFolder, "store", "log"), "*.wal"))
        {
            var at = File.ReadAllBytes(path).AsSpan().IndexOf(Encoding.ASCII.GetBytes("needle\0" + Needle));      // as the put stands in a log entry
            if (at < 0)
                continue;
            using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            file.Position = at + 10;
            var value = file.ReadByte();
            file.Position = at + 10;
            file.WriteByte((byte)(value ^ 1));
            return;
        }

        Assert.Fail($"no file of {node} has the value");
    }
}
