using System.Collections.Concurrent;
using Actors.TestKit;

namespace Actors.Simulator;

/// <summary>Runs seeds in child processes, and explains the first one that fails.</summary>
internal sealed class VirtualSweep(SeedJob job)
{
    /// <summary>Static fields and native calls escape the guards. So one seed in so many runs twice.</summary>
    private const int RepeatEvery = 10;

    /// <exception cref="SeedFailedException">A seed fails, or does not repeat.</exception>
    /// <exception cref="NotSupportedException">Virtual time does not work on this machine.</exception>
    public async Task RunAsync(IReadOnlyList<int> seeds)
    {
        var suspects = new ConcurrentBag<SeedResult>();
        await Parallel.ForEachAsync(seeds.Index().TakeWhile(_ => suspects.IsEmpty), async (seed, _) =>
        {
            var own = job with { Seed = seed.Item };
            var result = await ChildProcess.RunAsync(own);
            var runsTwice = seed.Index % RepeatEvery == 0 && !ChildProgram.AwaitsDebugger;
            if (result.Failure is not null || (runsTwice && !result.Repeats(await ChildProcess.RunAsync(own))))
                suspects.Add(result);
        });
        if (suspects.MinBy(result => (result.Failure is null, result.Seed)) is { } first)
            throw await ExplainAsync(first);
    }

    private async Task<SeedFailedException> ExplainAsync(SeedResult result)
    {
        var own = job with { Seed = result.Seed };
        if (result.IsCutShort || ChildProgram.AwaitsDebugger)
            return FailureReport.Of(own, result, "fails");
        if (result.Failure is null)
            return FailureReport.Of(own, result with { Failure = await SeedDivergence.ExplainAsync(own) }, "passes, but does not repeat");
        if (!result.Repeats(await ChildProcess.RunAsync(own, needsNewProcess: true)))
        {
            var failure = $"{await SeedDivergence.ExplainAsync(own)}{Environment.NewLine}{result.Failure}";
            return FailureReport.Of(own, result with { Failure = failure }, "fails, and does not repeat in a new process");
        }

        var all = own.Faults ?? [.. Enumerable.Range(1, result.Faults.Count)];
        var fewest = await Task.Factory.StartNew(
            () => FaultPlan.Minimal(all, StillFails), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return FailureReport.Of(own with { Faults = fewest }, result, "fails, also in a new process");

        bool StillFails(IReadOnlyList<int> faults)
        {
            var smaller = ChildProcess.RunAsync(own with { Faults = faults }).GetAwaiter().GetResult();
            if (smaller is { Failure: not null, IsCutShort: false })
                result = smaller;
            return ReferenceEquals(result, smaller);
        }
    }
}
