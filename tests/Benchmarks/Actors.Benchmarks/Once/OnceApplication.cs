using System.Diagnostics;
using Actors.Hosting;
using Actors.Replication;
using Actors.Storage;
using Actors.Typed;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Benchmarks.Once;

internal sealed record OnceOrder(int Seconds, int Rounds) : ApplicationOrder;

/// <summary>An application with the same class in two groups. One runs once, and they take turns.</summary>
internal sealed class OnceApplication(IReplication replication, OnceOrder order)
{
    public const string Command = "once-application";

    private const int Outstanding = 256;
    private const int WarmupRounds = 2;

    public static async Task<List<string[]>> RunAsync(OnceOrder order, CancellationToken cancellation)
    {
        using var host = await ApplicationRun.StartNodeAsync(order, AddGroups, cancellation);
        var application = new OnceApplication(host.Services.GetRequiredService<ActorSystem>().GetReplication(), order);
        return await application.MeasureAsync();
    }

    private static string NameOf(bool once) => once ? "once" : "everywhere";

    private static void AddGroups(ReplicationOptions options)
    {
        options.AddGroup(NameOf(true), () => new Purchases(true));
        options.AddGroup(NameOf(false), () => new Purchases(false));
    }

    private async Task<List<string[]>> MeasureAsync()
    {
        using var store = new InMemoryStore();
        using var calls = new RunningCalls(Path.Combine(order.Folder, RunningCalls.FileName));
        return
        [
            await CompareAsync("commands a second, one order of 3 lines", once => RateAsync(once, keys: 1, lines: 3)),
            await CompareAsync("commands a second, 1,000 orders of 3 lines", once => RateAsync(once, keys: 1_000, lines: 3)),
            await CompareAsync("commands a second, 1,000 orders of 100 lines", once => RateAsync(once, keys: 1_000, lines: 100)),
            await CompareAsync(
                "µs to apply a change of 3 lines on all replicas",
                once => Task.FromResult(new ThreeAppliers(once, store, calls).Measure(commands: 20_000, lines: 3))),
            .. ChangeTracking.Measure(store, calls, order.Rounds),
        ];
    }

    private async Task<string[]> CompareAsync(string subject, Func<bool, Task<double>> measure)
    {
        var rounds = new List<(double Once, double Everywhere)>();
        for (var round = 0; round < WarmupRounds + order.Rounds; round++)
            rounds.Add((await measure(true), await measure(false)));
        rounds.RemoveRange(0, WarmupRounds);
        var once = Statistics.Median(rounds.Select(round => round.Once));
        var everywhere = Statistics.Median(rounds.Select(round => round.Everywhere));
        var ratios = rounds.ConvertAll(round => round.Once / round.Everywhere);
        var ratio = $"{Statistics.Median(ratios):f2} ({ratios.Min():f2} to {ratios.Max():f2})";
        return [subject, $"{once:n0} once, {everywhere:n0} everywhere, ratio {ratio}"];
    }

    private async Task<double> RateAsync(bool once, int keys, int lines)
    {
        var group = new TypedGroup<ChangePurchase, int>(replication.Group(NameOf(once)));
        await group.SubmitAsync(new ChangePurchase(0, lines), timeout: TimeSpan.FromMinutes(1));        // the nodes may still start
        var (clock, count) = (Stopwatch.StartNew(), 0);
        await Task.WhenAll(Enumerable.Range(0, Outstanding).Select(async _ =>
        {
            while (clock.Elapsed.TotalSeconds < order.Seconds)
                await group.SubmitAsync(new ChangePurchase(Interlocked.Increment(ref count) % keys, lines));
        }));
        return count / clock.Elapsed.TotalSeconds;
    }
}
