using Actors.Hosting.Http.Recording;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.NodeTests;

/// <summary>What a node records, and how the recordings of several nodes become one time line.</summary>
public sealed class RecordingTests : IDisposable
{
    private const long Now = 1_800_000_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-recording-").FullName;

    private string File => SampleFile.PathIn(_folder);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Percentiles_are_right_within_a_step_of_a_quarter()
    {
        var counts = new int[LatencyCounts.Steps];
        foreach (var milliseconds in Enumerable.Range(1, 1000))
            counts[LatencyCounts.StepOf(milliseconds / 1000.0)]++;
        Assert.InRange(LatencyCounts.Milliseconds(counts, 0.5)!.Value, 400, 625);
        Assert.InRange(LatencyCounts.Milliseconds(counts, 0.99)!.Value, 790, 1240);
        Assert.Null(LatencyCounts.Milliseconds(new int[LatencyCounts.Steps], 0.5));
        Assert.Equal((0, LatencyCounts.Steps - 1), (LatencyCounts.StepOf(0), LatencyCounts.StepOf(1e6)));
    }

    [Fact]
    public void The_file_keeps_15_minutes_in_less_than_a_quarter_of_a_megabyte_and_another_process_can_read_it()
    {
        using (var file = new SampleFile(File))
        {
            for (var second = Now - 2000; second <= Now; second++)
                file.Add(Of(second, writes: 3));
            Assert.Equal(Now - 899, SampleFile.Read(File, 0, Now)[0].Second);      // while it is open for writing
        }

        var samples = SampleFile.Read(File, Now - 2, Now);
        Assert.Equal([Now - 1, Now], samples.Select(sample => sample.Second));
        Assert.Equal((3, 7, 1, 2), (samples[0].Writes, samples[0].Lag, samples[0].Elections, samples[0].Kicks));
        Assert.True(new FileInfo(File).Length < 250_000);
        Assert.Empty(SampleFile.Read(File, 0, Now + 3600));     // all of it is too old
        Assert.Empty(SampleFile.Read(File + "none", 0, Now));
    }

    [Fact]
    public void The_time_line_has_a_row_for_each_second_that_a_node_recorded()
    {
        var rows = TimeLine.Merge(
            ["n1", "n2"], [[Of(Now, writes: 90), Of(Now + 1, writes: 5)], [Of(Now + 1, writes: 10, step: 40), Of(Now + 2, writes: 0)]]);
        Assert.Equal([Now, Now + 1, Now + 2], rows.Select(row => row.Second));
        Assert.Equal([90, null, 5, 10, null, 0], rows.SelectMany(row => row.Writes));
        Assert.True(rows[1].P50 > rows[0].P50, "the percentiles are those of all writes of the second");
        Assert.Null(rows[2].P99);
        Assert.Equal((7, 2, 4), (rows[1].Lag, rows[1].Elections, rows[1].Kicks));
    }

    [Fact]
    public void The_lag_has_a_gap_from_the_death_of_a_leader_until_the_next_one_has_measured()
    {
        // The recorder hears the lags of other tests too. So only the gaps are exact.
        var (clock, self, old) = (new TickingClock(), new NodeId("survivor"), new NodeId("old"));
        using var recorder = new Recorder(self, File, clock);
        var meter = new ReplicaMeter(new GroupId("failing-over"), self) { Leader = () => old };
        Action[] seconds =
        [
            () => meter.Role(ReplicaRole.Backup, default),
            () => { },      // the leader has died, and has no recording of this second
            () => meter.Leader = () => default,
            () => meter.Role(ReplicaRole.Candidate, default),
            () => meter.Role(ReplicaRole.Primary, default),
            () => meter.Lag([(old, 3)]),
            () => meter.Role(ReplicaRole.Joining, default),
        ];
        foreach (var change in seconds)
        {
            change();
            clock.Second++;
            clock.Tick(null);
        }

        meter.End();
        var sent = RecordingExchange.Unpack(RecordingExchange.Pack(new RecordingEndpoint(recorder).After(0)))!;
        var rows = TimeLine.Merge([old.Value, self.Value], [[Of(Now, writes: 0)], sent.Samples]);

        Assert.Equal([true, false, false, false, false, true, true], rows.Select(row => row.Lag is not null));
        Assert.True(rows[0].Lag >= 7 && rows[5].Lag >= 3, $"the lags are {rows[0].Lag} and {rows[5].Lag}");
    }

    [Fact]
    public void The_recording_continues_after_a_clock_that_was_ahead_is_set_right()
    {
        var (clock, history) = (new TickingClock(), new NodeHistory());
        using var recorder = new Recorder(new NodeId("n1"), File, clock);

        foreach (var second in (long[])[Now - 1, Now + 86_400, Now + 1])
        {
            clock.Second = second;
            clock.Tick(null);
            history.Add(new NodeRecording(SampleFile.Read(File, history.Last, second), Trial: null), Now);
        }

        Assert.Equal([Now - 2, Now], history.Samples.Select(sample => sample.Second));
    }

    [Fact]
    public void A_tick_that_comes_after_the_end_of_the_recorder_records_nothing()
    {
        var clock = new TickingClock();
        using (new Recorder(new NodeId("n1"), File, clock))
            clock.Tick(null);
        clock.Second++;
        clock.Tick(null);

        Assert.Single(SampleFile.Read(File, 0, clock.Second));
    }

    [Fact]
    public void Housekeeping_does_not_count_as_writes()
    {
        // Other tests commit too, and the recorder hears them. So only the step of this unusual duration counts.
        var (clock, duration) = (new TickingClock(), TimeSpan.FromHours(1));
        using var recorder = new Recorder(new NodeId("n1"), File, clock);
        foreach (var group in (string[])["actors.cluster", "actors.keyspaces", "projections", "leases", "recorded"])
        {
            var meter = new ReplicaMeter(new GroupId(group), new NodeId("recorder"));
            meter.Committed(duration);
            meter.End();
        }

        clock.Tick(null);

        Assert.Equal(1, Assert.Single(SampleFile.Read(File, 0, Now)).Latencies[LatencyCounts.StepOf(duration.TotalSeconds)]);
    }

    private static Actors.Hosting.Http.Recording.Sample Of(long second, int writes, int step = 12)
    {
        var latencies = new int[LatencyCounts.Steps];
        latencies[step] = writes;
        return new Actors.Hosting.Http.Recording.Sample(second, latencies, Lag: 7, Elections: 1, Kicks: 2);
    }

    /// <summary>The test sets the time, and calls the timer.</summary>
    private sealed class TickingClock : TimeProvider
    {
        public long Second { get; set; } = Now;

        public TimerCallback Tick { get; private set; } = null!;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeSeconds(Second);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(Tick = callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
