using System.Diagnostics;
using System.Text;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Backups;

/// <summary>The seconds of a backup, and those from the start of new servers until all serve its data.</summary>
/// <param name="BackupGrowth">By how many bytes the memory of the asked node grew during the backup.</param>
/// <param name="RestorePeak">The most memory of the asked node during the restore.</param>
internal sealed record RoundTrip(
    string System, int Megabytes, double Backup, double Restore, long? BackupGrowth = null, long? RestorePeak = null);

/// <summary>Backups by the command into a folder. Values are random bytes, and each megabyte has one shard key.</summary>
internal static class BackupRuns
{
    private const int ValueBytes = 4_000;
    private const int KeysPerMegabyte = 1_000_000 / ValueBytes;
    private const int Writers = 64;
    private const string Ready = "/healthz/ready";

    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(15);

    public static IEnumerable<int> NumbersOf(int megabytes) => Enumerable.Range(0, megabytes * KeysPerMegabyte);

    public static byte[] KeyOf(int number) => Encoding.UTF8.GetBytes($"{number / KeysPerMegabyte:d6}/{number:d9}");

    public static byte[] NewValue() => System.Security.Cryptography.RandomNumberGenerator.GetBytes(ValueBytes);

    public static async Task UnderLoadAsync(int megabytes, Report report, CancellationToken cancellation)
    {
        var site = Site.Loopback(report.DataFolder);
        var target = site.NewFolder("backups");
        using var cluster = new BackedUpActors(site, isKeyspace: true);
        await cluster.AwaitAsync(Ready, cancellation);
        await using var client = cluster.Connect();
        await FillAsync(client, megabytes, cancellation);
        await cluster.AwaitQuietAsync(cancellation);
        await Warmup.RunAsync(null, async step => (await WriteAsync(client, Task.Delay(1000 * step, cancellation))).PerSecond);
        var before = await WriteAsync(client, Task.Delay(Phase, cancellation));
        var during = await WriteAsync(client, cluster.RunAsync("backup", "--all", "--to", target));
        var after = await WriteAsync(client, Task.Delay(Phase, cancellation));

        target = site.NewFolder("later-backups");
        var first = await BackUpAsync();
        await FillAsync(client, megabytes / 100, cancellation);
        var share = (await BackUpAsync() - first) / first;
        Report.Table(
            $"{Writers} writers beside the backup of {megabytes} MB in 24 shards",
            ["", "writes/s", "÷ before", "longest write"],
            [RowOf("before", before), RowOf("during", during), RowOf("after", after)]);
        Report.Table("A second backup", ["changed", "uploaded"], [["1 %", $"{100 * share:f1} %"]]);
        report.Close(new { before, during, after, share });

        string[] RowOf(string when, Writes writes) =>
            [when, $"{writes.PerSecond:n0}", $"{writes.PerSecond / before.PerSecond:f2}", $"{writes.LongestMs:n0} ms"];

        async Task<double> BackUpAsync()
        {
            await cluster.RunAsync("backup", "--all", "--to", target, "--bytes-per-second", "0");
            return new DirectoryInfo(target).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        }
    }

    /// <summary>Two clusters take turns. Each phase has several cuts, so increments cost more here than at one each minute.</summary>
    public static async Task BesideIncrementsAsync(int rounds, Report report, CancellationToken cancellation)
    {
        var site = Site.Loopback(report.DataFolder);
        using var plain = new BackedUpActors(site, isKeyspace: true);
        await plain.AwaitAsync(Ready, cancellation);
        using var saving =
            new BackedUpActors(site, isKeyspace: true, $$"""backup { to = "{{site.NewFolder("backups")}}", increment-every = 5 s }""");
        await saving.AwaitAsync(Ready, cancellation);
        await using ActorsLoadClient off = plain.Connect(), on = saving.Connect();
        List<Writes> without = [], with = [];
        foreach (var client in new[] { off, on })
            await Warmup.RunAsync(null, async step => (await WriteAsync(client, Task.Delay(1000 * step, cancellation))).PerSecond);
        for (var round = 0; round < rounds; round++)
        {
            without.Add(await WriteAsync(off, Task.Delay(Phase, cancellation)));
            with.Add(await WriteAsync(on, Task.Delay(Phase, cancellation)));
            await Task.Delay(Phase / 2, cancellation);      // the last increment must not slow the other cluster
        }

        Report.Table(
            $"{Writers} writers in 24 shards", ["", "writes/s", "÷ without", "longest write"],
            [RowOf("without increments", without), RowOf("an increment each 5 s", with)]);
        report.Close(new { without, with });

        string[] RowOf(string name, List<Writes> runs) =>
        [
            name, $"{Statistics.Median(runs.Select(run => run.PerSecond)):n0}",
            Statistics.Ratio(runs.ConvertAll(run => run.PerSecond), without.ConvertAll(run => run.PerSecond)),
            string.Join(", ", runs.Select(run => $"{run.LongestMs:n0}")) + " ms",
        ];
    }

    public static async Task RoundTripAsync(int megabytes, Report report, CancellationToken cancellation)
    {
        var site = Site.Loopback(report.DataFolder);
        report.Measured($"etcd {Tool.Etcdctl.Version("version")}");
        using var etcd = new EtcdSnapshots(site, cancellation);
        RoundTrip[] runs =
        [
            await RoundTripAsync(site, Math.Max(1, megabytes / 10), cancellation),
            await RoundTripAsync(site, megabytes, cancellation),
            await etcd.RunAsync(megabytes),
        ];
        Report.Table(
            "Backup and restore of one group",
            ["system", "MB", "backup", "restore", "MB more in the backup", "MB at most in the restore"],
            runs.Select(run => (string[])
                [run.System, $"{run.Megabytes}", $"{run.Backup:f1} s", $"{run.Restore:f1} s", $"{run.BackupGrowth >> 20}",
                    $"{run.RestorePeak >> 20}"]));
        report.Close(runs);
    }

    private static async Task<RoundTrip> RoundTripAsync(Site site, int megabytes, CancellationToken cancellation)
    {
        var (target, clock) = (site.NewFolder($"backups-{megabytes}"), new Stopwatch());
        double saved;
        long growth;
        using (var lost = new BackedUpActors(site, isKeyspace: false))
        {
            await lost.AwaitAsync(Ready, cancellation);
            await using (var client = lost.Connect())
                await FillAsync(client, megabytes, cancellation);
            clock.Start();
            growth = -lost.Memory + await PeakAsync(lost, "backup", "--all", "--to", target, "--bytes-per-second", "0");
            saved = clock.Elapsed.TotalSeconds;
        }

        clock.Restart();
        using var cluster = new BackedUpActors(site, isKeyspace: false);
        await cluster.AwaitAsync(Ready, cancellation);
        var peak = await PeakAsync(cluster, "restore", "--all", "--from", target);
        var last = Encoding.UTF8.GetString(KeyOf(NumbersOf(megabytes).Last()));
        await cluster.AwaitAsync($"/v1/groups/default/keys/{last}?read=stale", cancellation);
        return new RoundTrip("Actors", megabytes, saved, clock.Elapsed.TotalSeconds, growth, peak);
    }

    private static async Task<long> PeakAsync(BackedUpActors cluster, params string[] command)
    {
        var (run, peak) = (cluster.RunAsync(command), cluster.Memory);
        while (!await run.EndsWithinAsync(TimeSpan.FromMilliseconds(200)))
            peak = Math.Max(peak, cluster.Memory);
        await run;
        return peak;
    }

    private static Task FillAsync(ActorsLoadClient client, int megabytes, CancellationToken cancellation) => Parallel.ForEachAsync(
        NumbersOf(megabytes),
        new ParallelOptions { MaxDegreeOfParallelism = 256, CancellationToken = cancellation },
        async (number, _) => await client.PutAsync(KeyOf(number), NewValue()));

    // A failed write ends the benchmark.
    private static async Task<Writes> WriteAsync(ActorsLoadClient client, Task until)
    {
        var (all, count) = (Stopwatch.StartNew(), 0);
        var longest = await Task.WhenAll(Enumerable.Range(0, Writers).Select(async _ =>
        {
            var most = 0.0;
            for (var clock = Stopwatch.StartNew(); !until.IsCompleted; clock.Restart())
            {
                await client.WriteAsync(Interlocked.Increment(ref count) % LoadClients.Keys);
                most = Math.Max(most, clock.Elapsed.TotalMilliseconds);
            }

            return most;
        }));
        await until;
        return new Writes(count / all.Elapsed.TotalSeconds, longest.Max());
    }

    private sealed record Writes(double PerSecond, double LongestMs);
}
