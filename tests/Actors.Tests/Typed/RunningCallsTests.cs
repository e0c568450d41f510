using Actors.Replication;
using Actors.Storage;
using Actors.Tests.StorageTests;

namespace Actors.Tests.TypedTests;

public sealed class RunningCallsTests : IDisposable
{
    private static readonly CallMark First = new(1, 1);
    private static readonly CallMark Second = new(2, 2);

    private readonly TemporaryFolder _folder = new();
    private RunningCalls _calls;

    public RunningCallsTests() => _calls = Open();

    public void Dispose()
    {
        _calls.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void A_call_that_ran_alone_is_fatal_until_it_was_reported()
    {
        _calls.Exit(_calls.Enter(First, "first"));
        _calls.Enter(Second, "second");

        Restart();
        _calls.Exit(_calls.Enter(First, "first"));
        Restart();
        Assert.Equal([Second], _calls.Fatal);

        _calls.Forget(Second);
        Restart();
        Assert.Empty(_calls.Fatal);
    }

    [Fact, Gate]
    public void Calls_that_ran_together_are_not_fatal_and_run_alone_in_the_next_process()
    {
        _calls.Enter(First, "first");
        _calls.Enter(Second, "second");
        Restart();
        Assert.Empty(_calls.Fatal);

        var slot = _calls.Enter(First, "first");
        var other = new Thread(() => _calls.Exit(_calls.Enter(new CallMark(3, 3), "third")));
        other.Start();
        Assert.False(other.Join(TimeSpan.FromMilliseconds(200)));
        _calls.Exit(slot);
        Assert.True(other.Join(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void Only_the_call_that_has_hung_is_fatal()
    {
        _calls.Enter(First, "first");
        Assert.Null(_calls.FindHang(ticks: 2));
        _calls.Enter(Second, "second");
        Assert.Null(_calls.FindHang(ticks: 2));
        Assert.Equal("first", _calls.FindHang(ticks: 2));

        Restart();

        Assert.Equal([First], _calls.Fatal);
    }

    [Fact]
    public void Quick_calls_for_the_same_item_are_no_hang()
    {
        for (var tick = 0; tick < 5; tick++)
        {
            var slot = _calls.Enter(First, "first");
            Assert.Null(_calls.FindHang(ticks: 1));
            _calls.Exit(slot);
        }
    }

    [Fact]
    public void Blame_needs_two_different_nodes_survives_a_restart_and_ends_after_an_hour()
    {
        var space = new StateSpace(new InMemoryStore(), Entries.Keys.State(0));
        var strikes = new Strikes(space);
        strikes.Add(7, "n1", 0);
        strikes.Add(7, "n1", 0);
        strikes.Add(8, "n2", 0);
        Assert.Null(strikes.VictimsOf(7, 0));

        strikes.Add(7, "n2", 0);
        strikes = new Strikes(space);
        strikes.Load();

        Assert.Equal("n1 and n2", strikes.VictimsOf(7, 0));
        Assert.Null(strikes.VictimsOf(7, TimeSpan.MillisecondsPerHour));
    }

    private RunningCalls Open() => new(Path.Combine(_folder.Root, RunningCalls.FileName));

    private void Restart()
    {
        _calls.Dispose();
        _calls = Open();
    }
}
