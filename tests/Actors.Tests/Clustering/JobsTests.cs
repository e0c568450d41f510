using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

public sealed class JobsTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly List<string> _reports = [];

    [Fact]
    public Task A_failed_round_is_reported_and_the_next_one_runs() => WithJobs((simulation, jobs) =>
    {
        var rounds = 0;
        jobs.Repeat("count", Second, _ => ++rounds switch
        {
            1 => throw new OperationFailedException(Outcome.Unavailable, "away"),
            2 => throw new InvalidOperationException("broken"),
            _ => Task.CompletedTask,
        });

        simulation.RunFor(3.5 * Second);

        Assert.Equal(4, rounds);
        Assert.Equal(["count: away, passing", "count: broken"], _reports);
    });

    [Fact]
    public Task The_stop_waits_for_a_round_and_no_round_follows() => WithJobs((simulation, jobs) =>
    {
        var (rounds, answer) = (0, new TaskCompletionSource());
        jobs.Repeat("ask", Second, _ => ++rounds > 0 ? answer.Task : Task.CompletedTask);

        var stopped = jobs.StopAsync();
        simulation.RunFor(Jobs.StopLimit / 2);
        Assert.False(stopped.IsCompleted);
        answer.SetException(new InvalidOperationException("the node stops"));
        Assert.True(stopped.IsCompletedSuccessfully);
        simulation.RunFor(5 * Second);

        Assert.Equal(1, rounds);
        Assert.Empty(_reports);
    });

    [Fact]
    public Task Work_on_demand_runs_once_at_a_time() => WithJobs((_, jobs) =>
    {
        var runs = new List<TaskCompletionSource>();
        var ask = jobs.OnDemand("read", _ =>
        {
            runs.Add(new TaskCompletionSource());
            return runs[^1].Task;
        });

        ask();
        ask();
        Assert.Single(runs).SetException(new InvalidOperationException("broken"));
        ask();

        Assert.Equal(2, runs.Count);
        Assert.Equal(["read: broken"], _reports);
    });

    private Task WithJobs(Action<Simulation, Jobs> story) => Task.Run(() =>
    {
        using var simulation = new Simulation(seed: 1);
        TimeProvider time = null!;
        simulation.AddNode("n1", context => time = new SimTime(context));
        story(simulation, new Jobs(time, (job, failure, isPassing) =>
            _reports.Add($"{job}: {failure.Message}{(isPassing ? ", passing" : "")}")));
    });
}
