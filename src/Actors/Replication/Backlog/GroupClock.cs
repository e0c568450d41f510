using Actors.Membership;

namespace Actors.Replication.Backlog;

/// <summary>The wall time of a group. The leader polls the clocks of the members, but only while entries or timers need them.</summary>
/// <param name="view">Gives null while the group has no wall time.</param>
internal sealed class GroupClock(
    ReplicationEnvironment environment, GroupSettings settings, Func<View?> view, Action<NodeId, ReplicationMessage> send)
{
    /// <summary>How long <see cref="Estimate"/> lasts without new reports.</summary>
    private static readonly TimeSpan EstimateLife = TimeSpan.FromSeconds(30);

    private readonly WallClocks _clocks = new(environment.Node, environment.Clock);
    private TimeSpan? _polledAt;
    private TimeSpan _awaitsAllUntil;
    private (long Stamp, ClockReading At)? _known;

    /// <summary>The group's time, continued from the last reports. Before the first ones, it is the time of this node.</summary>
    public DateTimeOffset Estimate =>
        _known is var (stamp, at) ? DateTimeOffset.FromUnixTimeMilliseconds(stamp) + Since(at) : environment.Clock.UtcNow;

    private TimeSpan Now => environment.Clock.Elapsed;

    /// <summary>Polls the members if <see cref="Estimate"/> needs that.</summary>
    public void RenewEstimate()
    {
        if (_known is null || Since(_known.Value.At) > EstimateLife)
            _ = Read();
    }

    /// <summary>Null until a majority has answered.</summary>
    public GroupTime? Read()
    {
        if (view()?.Members is not { } members)
            return null;
        var time = Combine(members);
        if (time is null)
            _awaitsAllUntil = Now + settings.ElectionTimeout;
        else if (time.Value.IsDisputed && Now < _awaitsAllUntil)
            time = null;        // otherwise the first answer alone would let a wrong clock make timers late
        Poll(members, interval: time is null ? settings.HeartbeatInterval / 2 : WallClocks.Life / 4);
        return time;
    }

    public void Answer(AskClock m) =>
        send(m.From, new ClockReport(m.Group, environment.Node, m.Run, m.Asked, environment.Clock.UtcNow.UtcTicks));

    public void Note(ClockReport m)
    {
        _clocks.Note(m.From, m.Wall, m.Asked);
        if (view()?.Members is { } members)
            _ = Combine(members);
    }

    // The monotonic clock stands still while a machine is suspended, and the wall clock may be set back.
    private TimeSpan Since(ClockReading then) =>
        TimeSpan.FromTicks(Math.Max((Now - then.Elapsed).Ticks, environment.Clock.UtcNow.UtcTicks - then.Wall));

    private GroupTime? Combine(IReadOnlyList<MemberId> members)
    {
        var time = _clocks.TimeOf(members);
        if (time is { Stamp: var stamp })
            _known = (stamp, ClockReading.Of(environment.Clock));
        return time;
    }

    private void Poll(IReadOnlyList<MemberId> members, TimeSpan interval)
    {
        if (Now - _polledAt < interval)
            return;
        _polledAt = Now;
        var question = new AskClock(settings.Id, environment.Node, environment.Run, ClockReading.Of(environment.Clock));
        foreach (var member in members.Where(member => member.Node != environment.Node))
            send(member.Node, question);
    }
}
