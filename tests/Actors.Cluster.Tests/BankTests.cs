using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Actors.Backups;
using Actors.Bank;
using Actors.Hosting;

namespace Actors.Cluster.Tests;

/// <summary>The sample bank on three processes.</summary>
public sealed class BankTests(ITestOutputHelper output) : IDisposable
{
    private const int Rounds = 4;
    private const int Customers = 6;
    private const int Payers = 100;
    private const int Savers = 10;
    private const long Money = 100_000;

    private static readonly TimeSpan Round = TimeSpan.FromMinutes(5) / Rounds;

    private readonly Scratch _folder = new();
    private readonly Random _random = new(1);
    private readonly List<(LoggedProcess Process, HttpNode Http)> _nodes = [];
    private readonly SortedDictionary<string, int> _faults = [];
    private readonly Stopwatch _sinceStatus = Stopwatch.StartNew();
    private readonly ConcurrentDictionary<string, int> _orders = [];        // confirmed payments, with their accounts
    private string[] _savedOrders = [];
    private long _confirmed;        // the sum of the orders that the journal must have
    private int _holds;

    [LongFact]
    public async Task No_money_or_payment_is_lost_or_doubled_in_five_minutes_of_kills_pauses_splits_and_a_restore()
    {
        var port = Ports.FreeInARow(7);
        await using var service = MockPaymentService.Create(port + 6, seed: 1);
        await service.StartAsync();
        using var payments = new HttpNode(service.Urls.Single(), null);
        foreach (var i in Enumerable.Range(1, 3))
        {
            string[] line = [.. Program.CommandLine, "bank", $"n{i}", _folder.Path, $"{port}"];
            _nodes.Add((new(line, _folder.File($"n{i}.log"), _folder.Path), new($"http://127.0.0.1:{port + 2 + i}", null)));
        }

        var audit = await AuditAsync();
        for (var round = 1; round <= Rounds; round++)
        {
            var restores = round == Rounds / 2;
            var trouble = DisturbAsync(restores);
            await Task.WhenAll([trouble, .. Enumerable.Range(round * Customers, Customers).Select(seed => TradeAsync(new(seed), trouble))]);
            if (await trouble is { } saved)
                BeginAgain(saved);
            (var before, audit) = (audit, await AuditAsync());
            Assert.InRange(audit.Journal, _confirmed, long.MaxValue);
            Assert.True(audit.Returned > before.Returned && audit.Totals.Declined > before.Totals.Declined, $"too little trade: {audit}");
            _confirmed = audit.Journal;
            await CheckSavingsAsync();
            await CheckPaymentsAsync(payments, wasRestored: restores);
        }

        Assert.Equal(["kill", "merge", "pause", "split"], _faults.Keys);
        Assert.InRange(_holds, 100, int.MaxValue);
    }

    public void Dispose()
    {
        foreach (var (process, http) in _nodes)
        {
            process.Dispose();
            http.Dispose();
            output.WriteLine($"---- {http.Url}\n{string.Join('\n', process.Log.Split('\n').TakeLast(100))}");
        }

        _folder.Dispose();
    }

    // Some transfers go to accounts that do not exist, and come back.
    private async Task TradeAsync(Random random, Task until)
    {
        for (; !until.IsCompleted; await Task.Delay(20))
        {
            var (node, from, amount) = (_nodes[random.Next(3)].Http, random.Next(1_000), random.Next(1, 80));
            if (await node.SendAsync(HttpMethod.Post, $"/transfers/{from}/{random.Next(1_050)}/{amount}") is { Status: 200 })
                Interlocked.Add(ref _confirmed, amount);
            await node.SendAsync(HttpMethod.Post, $"/savings/{from % Savers}/transfers/{amount % Savers}/{amount}");
            var (payer, order) = (random.Next(Payers), $"o{random.NextInt64()}");
            if (random.Next(4) == 0 && await PayAsync(node, payer, order))
                _orders[order] = payer;
            var hold = $"/accounts/{from}/holds/h{random.Next()}";
            if (random.Next(4) > 0 || await node.SendAsync(HttpMethod.Put, $"{hold}/9?seconds={random.Next(8)}") is not { Status: 200 })
                continue;
            if (Interlocked.Increment(ref _holds) % 3 == 0)
                await node.SendAsync(HttpMethod.Delete, hold);
        }
    }

    private static async Task<bool> PayAsync(HttpNode node, int payer, string order) =>
        await node.SendAsync(HttpMethod.Put, $"/accounts/{payer}/orders/{order}/7") is { Status: 200 };

    private async Task CheckSavingsAsync()
    {
        var answers = await Task.WhenAll(
            Enumerable.Range(0, Savers).Select(id => _nodes[0].Http.SendAsync(HttpMethod.Get, $"/savings/{id}")));
        var amounts = Array.ConvertAll(answers, answer => JsonElement.Parse(answer.Body).GetProperty("amount").GetInt64());
        Assert.Equal(100 * Savers, amounts.Sum());
        Assert.Contains(amounts, amount => amount != 100);
    }

    private async Task CheckPaymentsAsync(HttpNode service, bool wasRestored)
    {
        var booked = await BookedAsync();
        if (wasRestored)
        {
            // The service has charged some orders that the backup lacks. Their customers order again, and must not pay again.
            Assert.Empty(_savedOrders.Except(booked.Keys));
            var lost = _orders.Keys.Except(booked.Keys).ToList();
            Assert.NotEmpty(lost.Intersect((await ChargesAsync()).Keys));
            foreach (var order in lost)
                Assert.True(await PayAsync(_nodes[0].Http, _orders[order], order));
            booked = await BookedAsync();
        }

        var charges = await ChargesAsync();
        output.WriteLine($"{booked.Count} orders are booked, and {charges.Count} charged");
        Assert.Empty(_orders.Keys.Except(booked.Keys));
        Assert.All(booked, order => Assert.Equal((order.Key, 1, 1), (order.Key, order.Value.Length, charges.GetValueOrDefault(order.Key))));

        async Task<Dictionary<string, int>> ChargesAsync() =>
            JsonSerializer.Deserialize<Dictionary<string, int>>((await service.SendAsync(HttpMethod.Get, "/charges")).Body)!;
    }

    /// <summary>Waits until each order has a receipt.</summary>
    private Task<Dictionary<string, string[]>> BookedAsync() => RealCluster.UntilAsync("all orders are paid", async () =>
    {
        var answers = await Task.WhenAll(
            Enumerable.Range(0, Payers).Select(payer => _nodes[0].Http.SendAsync(HttpMethod.Get, $"/accounts/{payer}/orders")));
        if (!answers.All(answer => answer.Status == 200))
            return null;
        var orders = answers.SelectMany(answer => JsonSerializer.Deserialize<Dictionary<string, string[]>>(answer.Body)!).ToDictionary();
        return orders.Values.All(receipts => receipts.Length > 0) ? orders : null;
    });

    /// <summary>With <paramref name="killsAll"/>, it returns the sum of the orders that the newest backup must have.</summary>
    private async Task<long?> DisturbAsync(bool killsAll)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Round; await Task.Delay(2_000))
        {
            var (victim, fault) = (_random.Next(3), _random.Next(2) == 0 ? "kill" : "pause");
            var (process, reshaped) = (_nodes[victim].Process, ReshapeAsync(_nodes[(victim + 1) % 3].Http, _random.Next()));
            await Task.Delay(_random.Next(500));
            if (fault is "kill")
                process.Kill();
            else if (process.IsRunning)
                process.Send(Signal.Stop);
            await Task.Delay(_random.Next(500, 4_000));
            if (process.IsRunning)
                process.Send(Signal.Continue);
            await AwaitNodesAsync();
            foreach (var done in new[] { fault, await reshaped }.OfType<string>())
                _faults[done] = _faults.GetValueOrDefault(done) + 1;
        }

        if (!killsAll)
            return null;
        var backups = new BackupRepository(new FolderTarget(_folder.File("backups")));
        _savedOrders = [.. _orders.Keys];
        var (confirmed, made) = (Interlocked.Read(ref _confirmed), (await backups.ListAsync()).Count);
        await RealCluster.UntilAsync("two more backups", async () => (await backups.ListAsync()).ElementAtOrDefault(made + 1));
        var saved = _orders.Count;
        await RealCluster.UntilAsync("payments after the backup", () => _orders.Count > saved + 30);
        _nodes.ForEach(node => node.Process.Kill());
        return confirmed;
    }

    /// <summary>Returns "split" or "merge" if that has succeeded.</summary>
    private static async Task<string?> ReshapeAsync(HttpNode node, int choice)
    {
        using var admin = new HttpNode($"{node.Url}/actors", null);
        var groups = (await admin.StatusAsync())?.Groups ?? [];
        if (groups.Where(group => group.Name.StartsWith("accounts.", StringComparison.Ordinal)).ToList() is not [_, ..] shards)
            return null;
        var (shard, verb) = (shards[choice / 2 % shards.Count].Name, shards.Count > 3 && choice % 2 == 0 ? "merge" : "split");
        var answer = await admin.SendAsync(HttpMethod.Post, $"/v1/keyspaces/accounts/shards/{shard}/{verb}");
        return answer.Status is 200 or 204 ? verb : null;
    }

    private void BeginAgain(long saved)
    {
        _confirmed = saved;
        foreach (var (i, (process, _)) in _nodes.Index())
        {
            Directory.Delete(_folder.File($"n{i + 1}"), recursive: true);
            process.CommandLine = [.. process.CommandLine, "--restore"];
        }
    }

    /// <summary>Starts the nodes that have ended, as a supervisor would, until all serve.</summary>
    private Task<Answer[]> AwaitNodesAsync() => RealCluster.UntilAsync("all nodes serve", async () =>
    {
        _nodes.FindAll(node => !node.Process.IsRunning).ForEach(node => node.Process.Start());
        var answers = await Task.WhenAll(_nodes.Select(node => node.Http.SendAsync(HttpMethod.Get, "/actors/healthz/serving")));
        if (answers.All(answer => answer.Status == 200))
            return answers;
        if (_sinceStatus.Elapsed > TimeSpan.FromSeconds(15))      // the indexes tell a slow replica from one that is stuck
        {
            _sinceStatus.Restart();
            output.WriteLine($"{DateTime.UtcNow:T}: {(await _nodes[0].Http.SendAsync(HttpMethod.Get, "/actors/v1/status")).Body}");
        }

        return null;
    });

    /// <summary>Waits until all holds have ended and all sums agree.</summary>
    private Task<Audit> AuditAsync() => RealCluster.UntilAsync("the books balance", async () =>
    {
        await Task.Delay(2_000);
        await AwaitNodesAsync();
        var answer = await _nodes[0].Http.SendAsync(HttpMethod.Get, "/audit");
        output.WriteLine($"{DateTime.UtcNow:T}, after {_holds} holds and {string.Concat(_faults)}: {answer}");
        return answer.Status == 200
            && JsonSerializer.Deserialize<Audit>(answer.Body, JsonSerializerOptions.Web) is { Held: 0, Balances: Money } audit
            && audit.Totals == new Totals(audit.Journal, audit.Journal - audit.Sent) ? audit : null;
    });
}
