using Actors.Hosting.Http;
using Actors.Node.Platform;
using Actors.Node.Up;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.NodeTests;

/// <summary>How <c>actors up</c> tells a slow start from a stuck one.</summary>
public sealed class StartWaitTests
{
    [Fact]
    public void A_starting_cluster_says_what_it_waits_for()
    {
        var start = new StartWait();
        start.Observe(Seconds(1), null, Nodes(lines: 1));
        Assert.Equal("n1, n2 to answer", start.Missing);
        start.Observe(Seconds(2), Status("candidate", 1), Nodes(lines: 1));
        Assert.Equal("n2 to answer, a primary of group 'g' (n1 candidate)", start.Missing);
        start.Observe(Seconds(3), Status("primary", 1), Nodes(lines: 1));
        Assert.Null(start.Missing);
    }

    [Fact]
    public void New_log_lines_and_status_changes_count_as_progress_of_a_starting_cluster()
    {
        var start = new StartWait();
        for (var i = 0; i < 10; i++)
            start.Observe(Seconds(50 * i), null, Nodes(lines: i));
        Assert.Equal(TimeSpan.Zero, start.Quiet);
        for (var i = 10; i < 20; i++)
            start.Observe(Seconds(50 * i), Status("candidate", epoch: i), Nodes(lines: 9));
        Assert.Equal(TimeSpan.Zero, start.Quiet);
        start.Observe(Seconds(1000), Status("candidate", epoch: 19), [new StartingNode("n1", 99, default), new StartingNode("n2", 9, default)]);     // n1 answers, so its new log lines are not progress
        Assert.Equal(Seconds(50), start.Quiet);
    }

    [Fact]
    public void Time_without_a_processor_does_not_count_against_a_starting_cluster()
    {
        var start = new StartWait();
        start.Observe(Seconds(0), null, Nodes(lines: 1));
        start.Observe(Seconds(100), null, Nodes(lines: 1, delay: 45));      // two nodes: 90 s
        Assert.Equal(Seconds(10), start.Quiet);
        start.Observe(Seconds(200), null, Nodes(lines: 1, delay: 400));
        Assert.Equal(Seconds(10), start.Quiet);
        start.Observe(Seconds(230), null, Nodes(lines: 1, delay: 300));     // the sum is smaller because some threads have ended
        Assert.Equal(Seconds(40), start.Quiet);
    }

    [Fact]
    public void A_process_counts_how_long_it_waited_for_a_processor()
    {
        var before = ProcessorDelay.Of(Environment.ProcessId);
        var isOver = false;
        for (var i = 0; i < 4 * Environment.ProcessorCount; i++)
            new Thread(() =>
            {
                while (!Volatile.Read(ref isOver))
                    Thread.SpinWait(1_000);
            })
            { IsBackground = true }.Start();
        var hasWaited = SpinWait.SpinUntil(() => ProcessorDelay.Of(Environment.ProcessId) > before, TimeSpan.FromSeconds(30));
        Volatile.Write(ref isOver, true);
        Assert.True(hasWaited);
        Assert.Equal(TimeSpan.Zero, ProcessorDelay.Of(int.MaxValue));
    }

    private static StartingNode[] Nodes(long lines, double delay = 0) => [new("n1", lines, Seconds(delay)), new("n2", lines, Seconds(delay))];

    private static StatusDocument Status(string role, long epoch) =>
        new([new NodeEntry("n1", 11, "", true), new NodeEntry("n2", 0, "", false)], [new GroupEntry("g", "primary-backup", epoch, "", [new MemberEntry("n1", role, epoch, 1, 1, 1, "")])]);
}
