using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Actors.Timing;
using Akka.Event;

namespace Actors.Persistence.Monitoring;

/// <summary>Follows each eviction from its verdict until the member's shards can start elsewhere. It works only during that time.</summary>
/// <param name="events">Gets each verdict, for the history in the dashboard.</param>
internal sealed class EvictionTracker(
    IHostedNode host, RegionQueries regions, IMembers members, Gates gates, IClock clock, ILoggingAdapter log, EventStream events)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    /// <summary>The pause grows with the wait, so a length is exact to this share.</summary>
    private const double Precision = 0.02;

    // The runs without a verdict that have been members. Akka may remove a run, and its address may go to another node, before that.
    private readonly Dictionary<string, string> _names = [];
    private (Roster? Roster, object? Members) _seen;

    public EvictionHistory History { get; } = new(clock, TimeProvider.System);

    /// <summary>Call it after each answer of the roster, on one thread.</summary>
    public void Observe(Roster roster, Func<string, EvictionCause?> causeOf)
    {
        var all = members.All;
        if (_seen == (roster, all))
            return;
        var before = _seen.Roster;
        _seen = (roster, all);
        foreach (var run in all.Keys.Where(run => before?.VerdictOn(run) is null && !_names.ContainsKey(run)))
            _names[run] = host.NameOf(AkkaMembers.AddressOf(run));
        foreach (var verdict in roster.Verdicts)
        {
            if (_names.Remove(verdict.Run, out var name) && !verdict.IsOrderly)
                Begin(verdict.Run, name, causeOf(verdict.Run));
        }

        foreach (var run in _names.Keys.Where(run => !all.ContainsKey(run) && !roster.Rows.ContainsKey(run)).ToList())
            _names.Remove(run);
    }

    private void Begin(string run, string name, EvictionCause? cause)
    {
        var reason = History.Begin(run, name, cause);
        log.Warning("the member {0} is evicted ({1}): its entities and singletons start elsewhere", name, reason);
        events.Publish(new Eviction(run, name, reason, TimeProvider.System.GetUtcNow(), Seconds: 0, IsOver: false));
        host.Node.Jobs.Start($"follow the eviction of {name}", stop => Task.Run(() => FollowAsync(run, stop), stop));
    }

    private async Task FollowAsync(string run, CancellationToken stop)
    {
        var start = clock.Elapsed;
        while (!await CanShardsStartAsync(run).ConfigureAwait(false))
        {
            var pause = Precision * (clock.Elapsed - start);
            await Task.Delay(new TimeSpan(Math.Clamp(pause.Ticks, ShortestPause.Ticks, LongestPause.Ticks)), stop).ConfigureAwait(false);
        }

        History.End(run);
    }

    private async Task<bool> CanShardsStartAsync(string run)
    {
        var all = members.All;
        if (all.ContainsKey(run) || !gates.Singletons.IsOpen)
            return false;
        var address = AkkaMembers.AddressOf(run);
        var isReplaced = all.Keys.Any(other => AkkaMembers.AddressOf(other) == address);
        return await regions.HaveForgottenAsync(isReplaced ? null : address).ConfigureAwait(false);
    }
}
