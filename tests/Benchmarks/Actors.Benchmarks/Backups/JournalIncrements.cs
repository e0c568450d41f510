using System.Diagnostics;
using Actors.Backups;
using Actors.Benchmarks.Growth.Visits;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Benchmarks.Backups;

/// <param name="To">Empty for a new folder.</param>
internal sealed record IncrementOrder(int Events, int Rounds, string To, string Endpoint) : ApplicationOrder;

/// <summary>A journal on one node gets new events. This measures its increments, and a restore through a day of them.</summary>
internal sealed class JournalIncrements(IncrementOrder order, Report report, CancellationToken cancellation)
{
    /// <summary>The last point of a day builds on 24 roll-ups and 59 increments.</summary>
    private const int Depth = 83;

    private const int CommandsInFlight = 16;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly BackupSettings _target = new()
    {
        To = order.To is "" ? Path.Combine(report.DataFolder, "backups") : order.To,
        Endpoint = order.Endpoint,
        BytesPerSecond = 0,
    };

    public async Task RunAsync()
    {
        var folder = Path.Combine(report.DataFolder, "journal");
        using var events = OrderEvent.History(order.Events / OrderEvent.PerId, later: order.Events / 10).GetEnumerator();
        await WithNodeAsync(folder, _target, system => WriteAsync(system, events, order.Events));

        // No roll-up shortens the chain, so the increments of some minutes make one as deep as that of a day.
        Saved saved = null!;
        var schedule = _target with { IncrementEvery = TimeSpan.FromSeconds(1), RollUpAfter = int.MaxValue };
        await WithNodeAsync(folder, schedule, async system => saved = await ChangeAsync(system, events));
        Directory.Delete(folder, recursive: true);
        Report.Table(
            $"A journal of {order.Events:n0} events, after 0.5 % more events",
            ["", "read, MB", "uploaded, MB", "share"],
            [RowOf("full backup", saved.First.Bytes, saved.First.UploadedBytes), RowOf("increments", saved.Read, saved.Uploaded)]);

        List<Restored> fulls = [], chains = [];
        for (var round = 0; round < order.Rounds; round++)
        {
            fulls.Add(await RestoreAsync(folder, saved.Last.Id, saved.Last.Keys));
            chains.Add(await RestoreAsync(folder, saved.Point.Id, saved.Last.Keys));
        }

        Report.Table(
            "A restore after 10 % more events",
            ["", "seconds", "÷ full backup", "largest heap, MiB"],
            [TimesOf("full backup", fulls), TimesOf($"{saved.Point.Increment!.Depth} increments", chains)]);
        report.Close(new { saved.First.Bytes, saved.Read, saved.Uploaded, fulls, chains });

        string[] RowOf(string name, long read, long uploaded) =>
            [name, $"{read / 1e6:n1}", $"{uploaded / 1e6:n1}", $"{100.0 * uploaded / saved.First.UploadedBytes:f1} %"];

        string[] TimesOf(string name, List<Restored> runs) =>
        [
            name, $"{Statistics.Median(runs.Select(run => run.Seconds)):f1}",
            Statistics.Ratio(runs.ConvertAll(run => run.Seconds), fulls.ConvertAll(run => run.Seconds)),
            $"{runs.Max(run => run.Heap) >> 20}",
        ];
    }

    private static async Task WriteAsync(ActorSystem system, IEnumerator<OrderEvent> events, int count)
    {
        var (journal, sent) = (system.GetReplication().Group(new GroupId("persistence")), new Queue<Task<GroupReply>>());
        var next = Enumerable.Range(0, count).TakeWhile(_ => events.MoveNext()).Select(_ => events.Current);
        foreach (var some in next.Chunk(EventLists.BlockPlaces))
        {
            sent.Enqueue(journal.TrySubmitAsync(JournalBackup.CommandOf(some)));
            if (sent.Count == CommandsInFlight)
                (await sent.Dequeue()).EnsureSuccess();
        }

        Array.ForEach(await Task.WhenAll(sent), reply => reply.EnsureSuccess());
    }

    private async Task<Saved> ChangeAsync(ActorSystem system, IEnumerator<OrderEvent> events)
    {
        var admin = system.GetClusterAdmin();
        var backups = admin.Backups!;
        await NextPointAsync(admin);
        var (small, rest) = (order.Events / 200, (order.Events / 10) - (order.Events / 200));
        await WriteAsync(system, events, small);
        var point = await NextPointAsync(admin);
        var chain = await Chain.ReadAsync(backups, point, cancellation);
        var links = chain.LayersOf(point.Parts.Single()).ConvertAll(layer => layer.Manifest.Summary);
        while (rest > 0)
        {
            var share = rest / Math.Max(1, Depth - point.Increment!.Depth);
            await WriteAsync(system, events, share);
            (rest, point) = (rest - share, await NextPointAsync(admin));
        }

        var last = await admin.BackupAsync(backups, new BackupOptions(), null, cancellation);
        return new Saved(links[0], links[1..].Sum(each => each.Bytes), links[1..].Sum(each => each.UploadedBytes), point, last);
    }

    private async Task<Manifest> NextPointAsync(IClusterAdmin admin)
    {
        for (var now = DateTimeOffset.UtcNow; admin.BackupStatus.LastPointTime is not { } last || last <= now;)
            await Task.Delay(Pause, cancellation);
        return (await admin.Backups!.ChooseAsync(new() { Cluster = admin.Backups.Owner!.ClusterId }, cancellation)).Point;
    }

    private async Task<Restored> RestoreAsync(string folder, string point, long keys)
    {
        var (clock, heap) = (new Stopwatch(), 0L);
        await WithNodeAsync(folder, _target, async system =>
        {
            var admin = system.GetClusterAdmin();
            GC.Collect();
            clock.Start();
            var restore = admin.RestoreAsync(admin.Backups!, new RestoreOptions { Backup = point }, null, cancellation);
            while (await Task.WhenAny(restore, Task.Delay(Pause, cancellation)) != restore)
                heap = Math.Max(heap, GC.GetTotalMemory(forceFullCollection: false));
            clock.Stop();
            if ((await restore).Keys is var restored && restored != keys)
                throw new BenchmarkException($"{point} has given {restored} keys, and the journal had {keys}");
        });
        Directory.Delete(folder, recursive: true);
        return new Restored(clock.Elapsed.TotalSeconds, heap);
    }

    private async Task WithNodeAsync(string folder, BackupSettings backups, Func<ActorSystem, Task> work)
    {
        order = order with { Folder = folder, Ports = order.Ports.Count > 0 ? order.Ports : Ports.Free(1) };
        using var host = await ApplicationRun.StartNodeAsync(
            order, options => options.Backup = backups, cancellation, akka => akka.WithJournalPart());
        var system = host.Services.GetRequiredService<ActorSystem>();
        var journal = new GroupId("persistence");
        while (await system.GetClusterAdmin().StatusAsync(journal, cancellation) is not [{ Level: GroupLevel.Newest }])
            await Task.Delay(Pause, cancellation);
        await work(system);
        await host.StopAsync(cancellation);
    }

    /// <param name="Read">What the increments have read for the first new events.</param>
    /// <param name="Last">A full backup of the same rows as <paramref name="Point"/>.</param>
    private sealed record Saved(BackupSummary First, long Read, long Uploaded, Manifest Point, BackupSummary Last);

    private sealed record Restored(double Seconds, long Heap);
}
