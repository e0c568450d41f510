using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Compares this node's wall clock with the others. A wrong date would expire good backups, or hide the newest one.</summary>
internal static class ClusterClock
{
    /// <summary>A clock gets no warning within this distance.</summary>
    public static readonly TimeSpan Tolerance = PointTime.Tolerance;

    private const int Tries = 20;

    /// <summary>The date for a point, in the milliseconds of its id. It follows the earlier ones, unless these are far ahead.</summary>
    public static DateTimeOffset DateOf(DateTimeOffset now, IEnumerable<DateTimeOffset> earlier)
    {
        var least = earlier.Where(time => time - now <= Tolerance).Select(time => time.ToUnixTimeMilliseconds() + 1);
        return DateTimeOffset.FromUnixTimeMilliseconds(least.Append(now.ToUnixTimeMilliseconds()).Max());
    }

    /// <summary>The time that most nodes have reached, and how far this node is ahead of it.</summary>
    public static async Task<(DateTimeOffset Median, TimeSpan Skew)> ReadAsync(ILocalGroups self, CancellationToken stop)
    {
        for (var attempt = 0; attempt < Tries; attempt++)
        {
            if (await AskAsync(self, stop).ConfigureAwait(false) is not var (clocks, own, _))
                continue;
            var median = clocks[(clocks.Count - 1) / 2];
            return (median, own - median);
        }

        throw new OperationFailedException(Outcome.Unavailable, $"too few nodes have told {self.Id} their time: see 'actors status'");
    }

    /// <summary>A time that no minority of late clocks makes late, also when only a majority answers. Null when fewer do.</summary>
    public static async Task<DateTimeOffset?> TryReadNotLateAsync(ILocalGroups self, CancellationToken stop) =>
        await AskAsync(self, stop).ConfigureAwait(false) is var (clocks, _, majority)
            ? clocks[Math.Max(majority - 1, clocks.Count / 2)]
            : null;

    /// <summary>Null unless a majority answers.</summary>
    private static async Task<Answers?> AskAsync(ILocalGroups self, CancellationToken stop)
    {
        var replicas = await self.ClientOf(ReservedGroups.Root).StatusAsync(ILocalGroups.StatusTimeout, asksAll: true)
            .WaitAsync(stop).ConfigureAwait(false);
        var clocks = replicas.Select(replica => replica.WallClock).OfType<DateTimeOffset>().Order().ToList();
        var members = replicas.Select(replica => replica.Members.Count).DefaultIfEmpty().Max();
        if (members == 0 || clocks.Count < Quorum.Majority(members))
            return null;

        // The node's own answer is as old as the others, even after a pause of the process.
        var own = replicas.FirstOrDefault(replica => replica.Node == self.Id)?.WallClock ?? self.Time.GetUtcNow();
        return new Answers(clocks, own, Quorum.Majority(members));
    }

    /// <param name="Clocks">The earliest comes first.</param>
    private sealed record Answers(List<DateTimeOffset> Clocks, DateTimeOffset Own, int Majority);
}
