using Actors.Membership;
using Actors.Timing;

namespace Actors.Replication.Backlog;

/// <summary>The wall time of a group, in milliseconds since 1970.</summary>
/// <param name="Stamp">The latest time that is not ahead of a majority. Timers are set by it.</param>
/// <param name="Reached">The latest time that a majority has reached. Timers fire by it.</param>
internal readonly record struct GroupTime(long Stamp, long Reached)
{
    /// <summary>True when the known clocks disagree, and a member that could decide has not reported.</summary>
    public bool IsDisputed { get; init; }
}

/// <summary>The wall clocks of the members, as the leader knows them. So one wrong clock makes no timer fire early.</summary>
internal sealed class WallClocks(NodeId self, IClock clock)
{
    /// <summary>A report counts for so long, and may take so long.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromSeconds(2);

    /// <summary>When this node's two clocks disagree by more, one has jumped or stood still, and the age of a report is unknown.</summary>
    private static readonly TimeSpan Jump = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<NodeId, Report> _reports = [];

    /// <param name="wall">The member's clock, in ticks.</param>
    /// <param name="asked">This node's clocks at the question.</param>
    public void Note(NodeId member, long wall, ClockReading asked)
    {
        var now = clock.Elapsed;
        if (now - asked.Elapsed <= Life && wall >= 0 && wall <= DateTimeOffset.MaxValue.UtcTicks)
            _reports[member] = new Report(wall, asked, now);
    }

    /// <summary>Null until a majority has reported.</summary>
    public GroupTime? TimeOf(IReadOnlyList<MemberId> members)
    {
        var (now, known, majority) = (ClockReading.Of(clock), 0, Quorum.Majority(members.Count));
        Span<long> earliest = stackalloc long[members.Count], latest = stackalloc long[members.Count];
        for (var i = 0; i < members.Count; i++)
        {
            var report = new Report(now.Wall, now, now.Elapsed);
            if (members[i].Node != self && !(_reports.TryGetValue(members[i].Node, out report) && report.CountsAt(now)))
                continue;

            // The member has read its clock at some moment between the question and the answer.
            earliest[known] = report.Wall + (now.Elapsed - report.HeardAt).Ticks;
            latest[known++] = report.Wall + (now.Elapsed - report.Asked.Elapsed).Ticks;
        }

        if (known < majority)
            return null;
        earliest[..known].Sort();
        latest[..known].Sort();
        return new GroupTime(Milliseconds(latest[majority - 1]) + 1, Milliseconds(earliest[known - majority]))
        {
            IsDisputed = known < members.Count && earliest[majority - 1] - latest[0] > Jump.Ticks,
        };
    }

    private static long Milliseconds(long ticks) => Math.Max(0, ticks - DateTimeOffset.UnixEpoch.UtcTicks) / TimeSpan.TicksPerMillisecond;

    private readonly record struct Report(long Wall, ClockReading Asked, TimeSpan HeardAt)
    {
        public bool CountsAt(ClockReading now) =>
            now.Elapsed - HeardAt <= Life && Math.Abs(now.Wall - Asked.Wall - (now.Elapsed - Asked.Elapsed).Ticks) <= Jump.Ticks;
    }
}

/// <summary>Both clocks of a node at one moment.</summary>
/// <param name="Wall">In ticks.</param>
internal readonly record struct ClockReading(TimeSpan Elapsed, long Wall)
{
    public static ClockReading Of(IClock clock) => new(clock.Elapsed, clock.UtcNow.UtcTicks);
}
