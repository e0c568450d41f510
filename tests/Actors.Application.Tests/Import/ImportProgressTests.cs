using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Akka.Event;

namespace Actors.Application.Tests;

/// <summary>What an import does and says while its database is silent.</summary>
public sealed class ImportProgressTests
{
    private readonly Clock _clock = new();

    [Fact]
    public void An_import_whose_lag_grows_is_not_ready_and_later_fails()
    {
        var progress = new ImportProgress(new SqlImportOptions(), [], new SqlTimeouts(_clock), _clock, NoLogger.Instance)
        {
            State = new ImportState { Phase = ImportPhase.Importing, HasComparedSnapshots = true },
        };
        progress.CaughtUp(_clock.Seconds);
        progress.Scanned(_clock.Seconds);
        Assert.Equal(ImportStates.Ready, progress.Report("n1", runs: true).State);
        _clock.Seconds += 11;
        Assert.True(progress.Report("n1", runs: true) is { State: ImportStates.Copying, Trouble: "" });
        _clock.Seconds += 50;
        Assert.StartsWith("it has read no row for 61 s", progress.Report("n1", runs: true).Trouble);
    }

    [Theory]
    [InlineData(true, 30.0), InlineData(false, null)]
    public void The_lag_grows_through_a_new_claim_and_is_unknown_after_another_owner(bool wasOwner, double? lag)
    {
        var progress = new ImportProgress(new SqlImportOptions(), [], new SqlTimeouts(_clock), _clock, NoLogger.Instance)
        {
            State = new ImportState { Phase = ImportPhase.Importing, Copied = 5 },
        };
        progress.CaughtUp(_clock.Seconds);
        _clock.Seconds += 30;
        Assert.Null(progress.Report("n1", runs: false).LagSeconds);

        progress.Begin(wasOwner);

        Assert.Equal(lag, progress.Report("n1", runs: true).LagSeconds);
    }

    [Fact]
    public async Task Only_a_scan_gets_more_time_than_the_driver_gives_and_more_after_a_timeout()
    {
        var timeouts = new SqlTimeouts(_clock);
        Assert.Equal(30, timeouts.SecondsFor(isScan: false, ofDriver: 0));
        Assert.Equal(3_600, timeouts.SecondsFor(isScan: true, ofDriver: 10));
        await timeouts.MeasureScanAsync(() => Task.FromResult(_clock.Seconds += 4));
        Assert.Equal(50, timeouts.SecondsFor(isScan: true, ofDriver: 10));
        await Assert.ThrowsAsync<TimeoutException>(() => timeouts.MeasureScanAsync<int>(() =>
        {
            _clock.Seconds += 50;
            throw new TimeoutException();
        }));
        Assert.Equal(510, timeouts.SecondsFor(isScan: true, ofDriver: 10));
        Assert.Equal(10, timeouts.SecondsFor(isScan: false, ofDriver: 10));
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; } = 1;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
