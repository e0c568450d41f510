using System.Diagnostics;
using System.Globalization;
using Actors.Backups;
using Actors.Hosting;
using Actors.Persistence;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Cluster.Tests;

/// <summary>An application with a journal of two groups loses all its machines, and starts from a backup at other addresses.</summary>
[Collection(nameof(Undisturbed))]
public sealed class RestoredShopTests(ITestOutputHelper output) : IDisposable
{
    private const int Carts = 8;
    private const string Awaited = "actors.restore-from";

    /// <summary>Longer than every time limit of the journal, the snapshot store and a recovery.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(70);

    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(20);
    private readonly List<(LoggedProcess Process, HttpNode Http)> _machines = [];
    private int _added;

    [LongFact]
    public async Task Carts_are_backed_up_under_load_on_three_nodes_and_run_on_five_after_a_long_restore()
    {
        var old = Start(3, "backup { to = backups, every = 2s }");
        await Task.WhenAll(old.Select(node => node.ReadyAsync()));
        var (backup, confirmed) = await BackUpUnderLoadAsync(old);
        var (token, seen) = (await TokenAsync(old[0]), (await TextAsync(old[0], HttpMethod.Get, "/events/0.0")).Split(' ')[^1]);
        Assert.DoesNotContain(0, GroupOffsets.Parse(seen).Positions);
        _machines.ForEach(machine => machine.Process.Kill());

        var nodes = Start(5, $"restore-from = late, restore-backup = \"{backup}\"");
        await using var client = await ClientApplication.StartAsync(
            $"cluster = shop, seeds = [\"127.0.0.1:{_port + 6}\"], restore-from = late",
            actors => actors.ConfigureAkka(akka => akka.WithReplicatedLease()));
        await RequireClosedAsync(nodes);
        await client.AwaitHealthAsync(HealthStatus.Unhealthy, Awaited);
        Directory.Move(_folder.File("backups"), _folder.File("late"));
        await Task.WhenAll(nodes.Select(node => AnswerAsync(node, "/healthz/serving")));
        await client.AwaitHealthAsync(HealthStatus.Healthy);

        // The coordinator of sharding has failed to recover meanwhile, and starts again after a pause.
        var carts = await Task.WhenAll(Enumerable.Range(0, Carts).Select(cart => AnswerAsync(nodes[cart % 5], $"/carts/{cart}")));
        var items = carts.SelectMany(cart => cart.Split(' ')).Select(item => int.Parse(item, CultureInfo.InvariantCulture)).ToList();
        Assert.Equal(Enumerable.Range(0, items.Count), items.Order());      // each was added after the one before, in either group
        Assert.InRange(items.Count, confirmed, _added - Carts);
        await AddToEachCartAsync(nodes);
        Assert.Equal(Carts, (await TextAsync(nodes[4], HttpMethod.Get, $"/events/{seen}")).Split(' ').Length);
        Assert.InRange(await TokenAsync(nodes[0]), token + 1, long.MaxValue);
    }

    /// <summary>The story "Undo a bad release" of the manual.</summary>
    [LongFact]
    public async Task After_a_bad_release_the_shop_returns_to_the_minute_before_it_in_new_folders()
    {
        const string Schedule = "backup { to = backups, increment-every = 1 s, keep = 14 d }";
        var backups = new BackupRepository(new FolderTarget(Directory.CreateDirectory(_folder.File("backups")).FullName));
        var old = Start(3, Schedule);
        await Task.WhenAll(old.Select(node => node.ReadyAsync()));
        await AddToEachCartAsync(old);
        await NextPointAsync();
        await AddToEachCartAsync(old);
        await NextPointAsync();
        var (good, before) = (await CartsAsync(old), DateTimeOffset.UtcNow);
        await AddToEachCartAsync(old);
        await NextPointAsync();
        var spoiled = DateTimeOffset.UtcNow;
        _machines.ForEach(machine => machine.Process.Kill());

        var nodes = Start(3, $"{Schedule}, restore-from = backups, restore-time = \"{before:O}\"");
        await Task.WhenAll(nodes.Select(node => AnswerAsync(node, "/healthz/serving")));

        Assert.Equal(good, await CartsAsync(nodes));
        Assert.Contains(_machines[3..], machine => machine.Process.Log.Contains("-i of cluster 'shop'", StringComparison.Ordinal));
        await AddToEachCartAsync(nodes);
        await NextPointAsync();
        Assert.Equal(2, (await backups.ListSpansAsync()).DistinctBy(span => span.ClusterId).Count());
        var timelines = await backups.ListTimelinesAsync();
        Assert.Equal(["", timelines[0].ClusterId], timelines.Select(timeline => timeline.ParentClusterId));

        // After a later disaster, the undone minutes are refused, and the newest point is that of the restored shop.
        var newest = await CartsAsync(nodes);
        _machines.ForEach(machine => machine.Process.Kill());
        Start(1, $"restore-from = backups, restore-time = \"{spoiled:O}\"");
        await RealCluster.UntilAsync("the refusal", () => Task.FromResult(LineWith($"cluster {timelines[1].ClusterId} has left")));
        _machines[^1].Process.Kill();
        Assert.Equal(newest, await CartsAsync(Start(3, "restore-from = backups")));

        string? LineWith(string words) =>
            Array.Find(_machines[^1].Process.Log.Split('\n'), line => line.Contains(words, StringComparison.Ordinal));

        async Task NextPointAsync()
        {
            var now = DateTimeOffset.UtcNow;
            await RealCluster.UntilAsync(
                "an increment", async () => (await backups.ListSpansAsync()).FirstOrDefault(span => span.To > now));
        }

        static Task<string[]> CartsAsync(HttpNode[] nodes) =>
            Task.WhenAll(Enumerable.Range(0, Carts).Select(cart => AnswerAsync(nodes[cart % nodes.Length], $"/carts/{cart}")));
    }

    public void Dispose()
    {
        foreach (var (process, http) in _machines)
        {
            process.Dispose();
            http.Dispose();
            output.WriteLine($"---- {http.Url}\n{string.Join('\n', process.Log.Split('\n').TakeLast(150))}");
        }

        _folder.Dispose();
    }

    private static async Task RequireClosedAsync(HttpNode[] nodes)
    {
        string[] checks = ["/healthz/ready", "/healthz/serving"];
        Answer[] answers = [];
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < LongWait; await Task.Delay(250))
        {
            answers = await Task.WhenAll(nodes.SelectMany(node => checks.Select(check => node.SendAsync(HttpMethod.Get, check))));
            Assert.DoesNotContain(answers, answer => answer.Status == 200);
        }

        Assert.All(answers, answer => Assert.Contains(Awaited, answer.Body, StringComparison.Ordinal));
        await Task.WhenAll(nodes.Select(node => AnswerAsync(node, "/healthz/live")));
        Assert.Contains(Awaited, await TextAsync(nodes[0], HttpMethod.Post, "/lease"), StringComparison.Ordinal);
    }

    private static Task<string> AnswerAsync(HttpNode node, string path) => RealCluster.UntilAsync(
        node.Url + path, async () => await node.SendAsync(HttpMethod.Get, path) is { Status: 200 } answer ? answer.Body : null);

    private static async Task<string> TextAsync(HttpNode node, HttpMethod method, string path)
    {
        var answer = await node.SendAsync(method, path);
        Assert.True(answer.Status == 200, $"{path}: {answer}");
        return answer.Body;
    }

    private static async Task<long> TokenAsync(HttpNode node) =>
        long.Parse(await TextAsync(node, HttpMethod.Post, "/lease"), CultureInfo.InvariantCulture);

    /// <summary>Returns a backup, and the number of items that were confirmed before it began.</summary>
    private async Task<(string Backup, int Confirmed)> BackUpUnderLoadAsync(HttpNode[] nodes)
    {
        await AddToEachCartAsync(nodes);
        await TokenAsync(nodes[0]);
        var backups = new BackupRepository(new FolderTarget(Directory.CreateDirectory(_folder.File("backups")).FullName));
        var (confirmed, before) = (_added, (await backups.ListAsync()).Count);
        var made = RealCluster.UntilAsync("three more backups", async () => (await backups.ListAsync()).ElementAtOrDefault(before + 2));
        while (!made.IsCompleted)
            await AddToEachCartAsync(nodes);
        await AddToEachCartAsync(nodes);
        return ((await made).Id, confirmed);
    }

    private async Task AddToEachCartAsync(HttpNode[] nodes)
    {
        for (var cart = 0; cart < Carts; cart++)
            await TextAsync(nodes[cart % nodes.Length], HttpMethod.Post, $"/carts/{cart}/{_added++}");
    }

    private HttpNode[] Start(int count, string settings)
    {
        var seed = _port + (2 * _machines.Count);
        var names = Enumerable.Range(_machines.Count + 1, count).Select(number => $"n{number}").ToList();
        foreach (var name in names)
        {
            var (port, file) = (_port + (2 * _machines.Count), _folder.File($"{name}.conf"));
            File.WriteAllText(file, $$"""
                shop { port = {{port}}, seed = "akka.tcp://shop@127.0.0.1:{{seed}}" }
                akka { log-dead-letters = off, persistence.journal.replicated.groups = 2 }
                actors { cluster = shop, node = {{name}}, data-directory = {{name}}, initial-nodes = [{{string.Join(", ", names)}}] }
                actors { {{settings}} }
                """);
            var process = new LoggedProcess([.. Program.CommandLine, "backed-up-shop", file], _folder.File($"{name}.log"), _folder.Path);
            _machines.Add((process, new HttpNode($"http://127.0.0.1:{port + 1}/shop", null)));
            process.Start();
        }

        return [.. _machines[^count..].Select(machine => machine.Http)];
    }
}
