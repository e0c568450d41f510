using System.Diagnostics;
using System.Text;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Benchmarks.Backlogs;

internal sealed record BacklogOrder(int Seconds, int Warmup, int Timers) : ApplicationOrder;

/// <summary>An application with default settings, which measures its messages, effects and timers.</summary>
internal sealed class BacklogApplication(IReplication replication, BacklogOrder order, CancellationToken cancellation)
{
    public const string Command = "backlog-application";

    private const int Accounts = 1_000;
    private const int Outstanding = 256;
    private const int TimersPerCommand = 100;

    private readonly TypedGroup<AccountCommand, long>[] _accounts =
    [
        .. from number in Enumerable.Range(0, Accounts)
           select new TypedGroup<AccountCommand, long>(replication.Keyspace(Account.Keyspace).Of(Encoding.UTF8.GetBytes($"{number}"))),
    ];

    public static async Task<List<string[]>> RunAsync(BacklogOrder order, CancellationToken cancellation)
    {
        using var host = await ApplicationRun.StartNodeAsync(
            order, options => options.AddKeyspace(Account.Keyspace, () => new Account()), cancellation,
            akka => akka.WithFeatures(new EffectFeature(typeof(Payments), Account.Keyspace, settings: null)));
        var application = new BacklogApplication(host.Services.GetRequiredService<ActorSystem>().GetReplication(), order, cancellation);
        await application.UntilAsync("no three whole shards", all => all.Count(replica => replica.Members.Count == 3) == 9);
        var transfers = await application.MeasureTransfersAsync();
        return [.. transfers, await application.MeasureEffectsAsync(), .. await application.MeasureTimersAsync()];
    }

    private static Func<int, Random, AccountCommand> Transfers(int partners) =>
        (from, random) => new Transfer($"{(from + 1 + random.Next(partners)) % Accounts}", 1);

    private async Task<string[][]> MeasureTransfersAsync()
    {
        await RateAsync(order.Warmup, Transfers(partners: 10));
        var few = await RateAsync(order.Seconds, Transfers(partners: 10));
        var any = await RateAsync(order.Seconds, Transfers(partners: Accounts - 1));
        if (await SumAsync() is not 0 and var sum)
            throw new BenchmarkException($"the transfers have changed the sum of all accounts by {sum}");
        var credits = await RateAsync(order.Seconds, (_, _) => new Credit(1));
        return
        [
            ["commands within a shard key", $"{credits:n0}/s"],
            ["transfers to one of ten partners", $"{few:n0}/s, {few / credits:f2} of that"],
            ["transfers to any account", $"{any:n0}/s, {any / credits:f2} of that"],
        ];
    }

    private async Task<long> SumAsync() => (await Task.WhenAll(_accounts.Select(account => account.SubmitAsync(new Credit(0))))).Sum();

    private async Task<string[]> MeasureEffectsAsync()
    {
        var (before, effects, clock) = (await SumAsync(), order.Seconds * Accounts, Stopwatch.StartNew());
        await Task.WhenAll(_accounts.Select(account => account.SubmitAsync(new Pay(order.Seconds))));
        await UntilAsync("effects still wait", all => all.All(replica => replica.Backlog is null));
        var rate = effects / clock.Elapsed.TotalSeconds;
        var results = await SumAsync() - before;
        return results == effects
            ? ["effects with calls of 300 ms and a result", $"{rate:n0}/s"]
            : throw new BenchmarkException($"{effects} effects have given {results} results");
    }

    /// <summary>The time includes the delivery of all messages.</summary>
    private async Task<double> RateAsync(int seconds, Func<int, Random, AccountCommand> next)
    {
        var (clock, count) = (Stopwatch.StartNew(), 0);
        await Task.WhenAll(Enumerable.Range(seconds * Outstanding, Outstanding).Select(async seed =>
        {
            for (var random = new Random(seed); clock.Elapsed.TotalSeconds < seconds;)
            {
                try
                {
                    var number = random.Next(Accounts);
                    await _accounts[number].SubmitAsync(next(number, random));
                    Interlocked.Increment(ref count);
                }
                catch (OperationFailedException e) when (e.Outcome is Outcome.Overloaded)
                {
                    await Task.Delay(10, cancellation);
                }
            }
        }));
        await UntilAsync("messages still wait", all => all.All(replica => replica.Backlog is null));
        return count / clock.Elapsed.TotalSeconds;
    }

    private async Task<string[][]> MeasureTimersAsync()
    {
        var (without, tomorrow) = (await RestAsync(), TimeProvider.System.GetUtcNow().AddDays(1));
        for (var set = 0; set < order.Timers / Accounts; set += TimersPerCommand)
            await SetTimersAsync(tomorrow.AddSeconds(set), Math.Min(TimersPerCommand, (order.Timers / Accounts) - set));
        var with = await RestAsync();
        await SetTimersAsync(TimeProvider.System.GetUtcNow().AddSeconds(5), order.Seconds);
        await Task.Delay(TimeSpan.FromSeconds(order.Seconds + 5), cancellation);
        await UntilAsync("timers have not fired", _ => Account.Delays.Count == order.Seconds * Accounts);
        var delays = Account.Delays;
        return
        [
            ["a node at rest without timers", without],
            [$"with {order.Timers:n0} timers", with],
            [
                "delay with 1,000 due in each second",
                $"least {delays.Min():f0} ms, median {Statistics.Median(delays):f0} ms, p99 {Statistics.Percentile(delays, 99):f0} ms",
            ],
        ];
    }

    private Task SetTimersAsync(DateTimeOffset from, int count) => Parallel.ForAsync(
        0, Accounts, new ParallelOptions { MaxDegreeOfParallelism = 8 },
        async (number, _) => await _accounts[number].SubmitAsync(new SetTimers(from.AddMilliseconds(number), count)));

    private async Task<string> RestAsync()
    {
        var time = TimeSpan.FromSeconds(order.Seconds);
        await Task.Delay(time, cancellation);       // the store compacts its files
        var (heap, before) = (GC.GetTotalMemory(forceFullCollection: true), Environment.CpuUsage.TotalTime);
        await Task.Delay(time, cancellation);
        return $"{(Environment.CpuUsage.TotalTime - before) / time:p1} of a core, {heap / 1e6:f0} MB of managed memory";
    }

    private Task<IReplication> UntilAsync(string failure, Func<IReadOnlyList<ReplicaStatus>, bool> holds) => Systems.Wait.ForAsync(
        failure, [], async () => holds(await replication.StatusAsync(TimeSpan.FromSeconds(1))) ? replication : null, cancellation);
}
