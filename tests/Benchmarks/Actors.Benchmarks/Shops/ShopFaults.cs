using System.Diagnostics;

namespace Actors.Benchmarks.Shops;

/// <summary>One strike or rolling restart.</summary>
/// <param name="Seconds">The time until all shards answered, or the longest confirmed write of a restart. Null after an error.</param>
/// <param name="Lost">Confirmed writes that are missing afterwards.</param>
/// <param name="WasCalm">Whether all nodes had their usual time-outs at the beginning.</param>
internal sealed record Trial(string System, ShopPart Part, double? Seconds = null, int Lost = 0, bool WasCalm = true)
{
    /// <summary>Only of a rolling restart.</summary>
    public RestartWrites? Writes { get; init; }
}

/// <param name="LongestInStop">The seconds of the longest confirmed write that was sent while a node stopped.</param>
internal sealed record RestartWrites(int Sent, int Failed, double LongestInStop);

internal sealed record TrialResults(HashSet<string> Versions, List<Trial> Trials);

/// <summary>The strikes and rolling restarts of one system.</summary>
internal sealed class ShopFaults(ShopCluster cluster, ShopOrder order, CancellationToken cancellation)
{
    public const string Command = "shop-faults";

    /// <summary>The kinds take turns, so that a noisy minute affects all.</summary>
    public static IEnumerable<ShopPart> Plan(ShopRun.Options options) =>
        from turn in Enumerable.Range(0, Math.Max(options.Strikes, options.Restarts))
        from part in options.Parts.Where(part => part > ShopPart.Idle).Distinct()
        where turn < (part is ShopPart.Restart ? options.Restarts : options.Strikes)
        select part;

    public static async Task<TrialResults> RunAsync(ShopOrder order, CancellationToken cancellation)
    {
        var results = new TrialResults([], []);
        var plan = Plan(order.Options).ToList();
        var clock = Stopwatch.StartNew();
        while (HasNext())       // after an error, the other trials get a new cluster
        {
            using var cluster = new ShopCluster(order);
            var faults = new ShopFaults(cluster, order, cancellation);
            try
            {
                await cluster.StartAsync(cancellation);
                results.Versions.UnionWith(cluster.Versions);
                while (HasNext())
                    results.Trials.Add(await (Next() is ShopPart.Restart ? faults.RestartAsync() : faults.StrikeAsync(Next())));
            }
            catch (Exception error) when (!cancellation.IsCancellationRequested)
            {
                cluster.Log($"{Next().Name()}: NO RESULT: {error.Message}");
                results.Trials.Add(new Trial(order.System.Name, Next()));
            }
        }

        return results;

        bool HasNext() => results.Trials.Count < plan.Count && clock.Elapsed.TotalMinutes < order.Options.Minutes;

        ShopPart Next() => plan[results.Trials.Count];
    }

    private async Task<Trial> StrikeAsync(ShopPart part)
    {
        var nodes = await cluster.WholeAsync(cancellation);
        var victim = part is ShopPart.KillYoung ? nodes[^1] : nodes[0];
        var trial = await MeasureStrikeAsync(part, victim);
        victim.Process.Start();
        return trial;
    }

    private async Task<Trial> MeasureStrikeAsync(ShopPart part, ShopNode victim)
    {
        await using var traffic = new CartTraffic(cluster.Client, victim.Carts, victim.Number);
        var wasCalm = await PrepareAsync(traffic, $"{part.Name()} of n{victim.Number} with {victim.Carts.Length} shards");
        try
        {
            var struck = traffic.Now;
            Strike(part, victim);
            var seconds = await traffic.AllAnswerAsync(cancellation) - struck;
            var lost = await traffic.LostAsync(cancellation);
            cluster.Log($"{part.Name()}: {seconds:f2} s, {lost} lost");
            return new Trial(order.System.Name, part, seconds, lost, wasCalm);
        }
        finally
        {
            victim.Process.Kill();
            if (part is ShopPart.Cut)
                order.Network.Heal(victim.Number);
        }
    }

    private void Strike(ShopPart part, ShopNode victim)
    {
        if (part is ShopPart.Cut)
            order.Network.Cut(victim.Number);
        else if (part is ShopPart.Freeze)
            victim.Process.Signal("STOP");
        else
            victim.Process.Kill();
    }

    private async Task<Trial> RestartAsync()
    {
        var nodes = await cluster.WholeAsync(cancellation);
        await using var traffic = new CartTraffic(cluster.Client, [.. nodes.SelectMany(node => node.Carts)], nodes[0].Number);
        var wasCalm = await PrepareAsync(traffic, "rolling restart");
        var stops = new List<(double From, double To)>();
        foreach (var node in nodes)
        {
            traffic.Avoid(node.Number);
            await traffic.AllAnswerAsync(cancellation);
            var from = traffic.Now;
            await Task.Factory.StartNew(node.Process.Stop, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            stops.Add((from, await traffic.AllAnswerAsync(cancellation)));
            cluster.Log($"n{node.Number} has stopped in {traffic.Now - from:f1} s");
            node.Process.Start();
            await cluster.WholeAsync(cancellation);
        }

        var failed = await traffic.DrainAsync();
        var writes = new RestartWrites(traffic.Confirmed.Count + failed, failed, stops.Max(stop => Longest(stop.From, stop.To)));
        var longest = Longest(stops[0].From, traffic.Now);
        var lost = await traffic.LostAsync(cancellation);
        cluster.Log($"restart: {longest:f2} s, {writes.LongestInStop:f2} s in a stop, {failed} of {writes.Sent} failed, {lost} lost");
        if (failed > 0)
            cluster.Log($"the first failed write: {traffic.FirstError}");
        return new Trial(order.System.Name, ShopPart.Restart, longest, lost, wasCalm) { Writes = writes };

        double Longest(double from, double to) =>
            traffic.Confirmed.Where(write => write.Sent >= from && write.Sent <= to).Max(write => write.Answered - write.Sent);
    }

    /// <summary>Waits until the carts take writes and the nodes are calm. Returns false if they are not calm in time.</summary>
    private async Task<bool> PrepareAsync(CartTraffic traffic, string trial)
    {
        await traffic.AllAnswerAsync(cancellation);
        await Task.Delay(TimeSpan.FromSeconds(0.5 + Random.Shared.NextDouble()), cancellation);       // out of step with the heartbeats
        var isCalm = await cluster.SettleAsync(cancellation);
        cluster.Log($"{trial}, after {traffic.Now:f1} s of load{(isCalm ? "" : ", not calm")}");
        return isCalm;
    }
}
