using System.Diagnostics;

namespace Actors.Simulator;

/// <summary>Runs a seed in this process, on the installed .NET. The seed decides the faults, but not the order of the steps.</summary>
internal static class RealTimeRun
{
    /// <exception cref="SeedFailedException">The test fails.</exception>
    public static async Task RunAsync(SeedJob job)
    {
        var context = new TestContext();
        var cluster = new SimulatedCluster(job, context);
        var exitCode = Environment.ExitCode;
        var begun = new TaskCompletionSource<Task<string?>>();
        context.Post(_ => begun.SetResult(cluster.RunAsync(job.FindTest())), state: null);
        var test = begun.Task.Unwrap();
        await ((Task)test).WaitAsync(Debugger.IsAttached ? Timeout.InfiniteTimeSpan : job.Timeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var failure = test.IsCompleted ? await test : $"the seed takes more than {job.Timeout.TotalSeconds} s: raise Timeout";
        var result = SeedResult.Of(cluster, job, failure);
        context.Post(_ => cluster.End(), state: null);
        Environment.ExitCode = exitCode;        // an evicted node has set it
        if (failure is not null)
            throw FailureReport.Of(job, result, "fails in real time, where a run does not repeat exactly");
    }
}
