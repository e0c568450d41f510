using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Compares this node's wall clock with the others. A wrong date would expire good backups, or hide the newest one.</summary>
internal static class ClusterClock
{
    /// <summary>A clock counts as right within this distance.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    private const int Tries = 20;

    /// <summary>How far this node is ahead of the time that most nodes have reached; zero within <see cref="Tolerance"/>.</summary>
    public static async Task<TimeSpan> SkewAsync(ILocalGroups self, CancellationToken stop)
    {
        for (var attempt = 0; attempt < Tries; attempt++)
        {
            var replicas = await self.ClientOf(ReservedGroups.Root).StatusAsync(ILocalGroups.StatusTimeout, asksAll: true)
                .WaitAsync(stop).ConfigureAwait(false);
            var clocks = replicas.Select(replica => replica.WallClock).OfType<DateTimeOffset>().Order().ToList();
            var members = replicas.Select(replica => replica.Members.Count).DefaultIfEmpty().Max();
            if (members == 0 || clocks.Count < Quorum.Majority(members))
                continue;

            // The node's own answer is as old as the others, even after a pause of the process.
            var own = replicas.FirstOrDefault(replica => replica.Node == self.Id)?.WallClock ?? self.Time.GetUtcNow();
            var skew = own - clocks[(clocks.Count - 1) / 2];
            return skew.Duration() > Tolerance ? skew : TimeSpan.Zero;
        }

        throw new OperationFailedException(Outcome.Unavailable, $"too few nodes have told {self.Id} their time: see 'actors status'");
    }
}
