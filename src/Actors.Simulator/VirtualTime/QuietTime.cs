namespace Actors.Simulator;

/// <summary>Skips time while the test only waits. The heartbeats of a whole day would take an hour to simulate.</summary>
/// <param name="isBusy">True while a request is under way.</param>
internal sealed class QuietTime(Machine machine, WorkOwner test, Func<bool> isBusy)
{
    /// <summary>Shorter timers do not notice a skip.</summary>
    public static readonly TimeSpan LongTimer = TimeSpan.FromMinutes(1);

    /// <summary>No skip passes such a timer. Akka repeats many shorter ones.</summary>
    private static readonly TimeSpan ExactTimer = TimeSpan.FromMinutes(5);

    /// <summary>So much time passes as usual at both ends of a wait.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestSkip = TimeSpan.FromHours(1);
    private static readonly TimeSpan LongestOpenWait = TimeSpan.FromDays(7);

    private readonly WorkOwner _own = new("simulator");
    private TimeSpan _quiet;

    public void Tick()
    {
        _own.Post(Tick, Interval);
        var ofTest = NextOf(work => work.Owner == test);
        _quiet = isBusy() || ofTest <= Settling ? TimeSpan.Zero : _quiet + Interval;
        if (ofTest is null && _quiet > LongestOpenWait)
            machine.End($"the test has waited for {LongestOpenWait.Days} days: to wait longer, use Task.Delay or WaitAsync with a timeout");
        if (_quiet < Settling || NextOf(work => work.Owner == test && work.Delay < LongTimer) is not null)
            return;

        // The skips grow with the wait, so what is due soon happens soon.
        TimeSpan?[] limits = [_quiet, LongestSkip, ofTest - Settling, NextOf(work => work.Delay >= ExactTimer)];
        var skip = limits.Min()!.Value;
        machine.Skip(skip, LongTimer);
        _quiet += skip;
    }

    private TimeSpan? NextOf(Func<Work, bool> counts) => machine.Waiting.Where(each => counts(each.Work)).Min(each => (TimeSpan?)each.Left);
}
