using System.Runtime.CompilerServices;
using Actors.SimulatedBank;
using Microsoft.Extensions.Caching.Memory;

namespace Actors.Simulator.Tests;

/// <summary>A run does not reach into the next one, or the failure says where.</summary>
public sealed class RepetitionTests
{
    private static readonly SimulateOptions Once = new() { Seeds = 1, Time = SimulatedTime.Virtual };

    // The cache remembers when it last looked for expired entries.
    private static readonly Lazy<MemoryCache> Cache = new(() => new MemoryCache(new MemoryCacheOptions()));

    [LongFact]
    public async Task A_run_that_depends_on_the_static_state_of_a_library_names_the_first_work_that_differs()
    {
        var job = SeedJob.Of(typeof(Wallet).Assembly, ReadCacheAsync, Once) with { Seed = 1 };

        var explanation = await SeedDivergence.ExplainAsync(job);

        Assert.Matches(@"^Two runs first differ where the test queues Microsoft\.\S+\.MemoryCache\.\w+ at [\d.]+ s in one", explanation);
    }

    [Fact, Gate]
    public async Task A_trace_does_not_change_its_run()
    {
        var job = SeedJob.Of(typeof(Wallet).Assembly, Scenarios.CarelessAsync, Once with { Arguments = ["all"] }) with { Seed = 1 };
        var traced = job with { IsTraced = true };

        var runs = await ChildProcess.RunInOneAsync([job, traced, traced], needsNewProcess: false);

        Assert.Single(runs.DistinctBy(run => run.Hash));
        Assert.NotEmpty(runs[1].Trace!.Events);
        Assert.Null(runs[1].Trace!.FirstDifferenceFrom(runs[2].Trace!));
    }

    [Fact]
    public void Traces_that_differ_only_in_an_answer_name_its_request()
    {
        string[] texts = ["n1.1 runs Shop.BuyAsync", "the test gets the answer to GET /carts/ann"];
        var first = new StepTrace(texts, [new(Ticks: 0, Text: 0, Value: 0), new(TimeSpan.TicksPerSecond, Text: 1, Value: 7)]);
        var second = first with { Events = [first.Events[0], first.Events[1] with { Value = 8 }] };

        Assert.EndsWith("where the test gets the answer to GET /carts/ann at 1.000 s.", first.FirstDifferenceFrom(second));
    }

    [Fact, Gate]
    public Task The_work_and_the_timers_of_a_finalizer_do_not_fail_the_next_run() => Simulate.ApplicationAsync<Wallet>(static cluster =>
    {
        var isWarmUp = cluster.Seed == 0;
        if (isWarmUp)
        {
            DropLateWorker();
            GC.Collect();
        }

        return cluster.StartAsync(faults: 0, nodes: 1);
    }, Once);

    private static async Task ReadCacheAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0, nodes: 1);
        Assert.Null(Cache.Value.Get("missing"));
        await Task.Delay(TimeSpan.FromSeconds(1));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void DropLateWorker() => GC.KeepAlive(new LateWorker(Machine.Current!));

    /// <summary>Its finalizer starts work when the next run is about to begin, as that of a <see cref="PeriodicTimer"/> can.</summary>
    private sealed class LateWorker(Machine own)
    {
        ~LateWorker()
        {
            SpinWait.SpinUntil(() => Guards.Running?.Machine != own);
            _ = Task.Run(() => Task.CompletedTask);
            _ = Task.Delay(millisecondsDelay: 1).ContinueWith(_ => { }, TaskScheduler.Default);
        }
    }
}
