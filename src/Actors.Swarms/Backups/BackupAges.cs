using Actors.Backups;
using Actors.Clustering;

namespace Actors.Swarms;

/// <summary>Checks that the target has every write that was acknowledged before the times that any node reports for it.</summary>
/// <remarks>It holds only while all wall clocks are right.</remarks>
internal sealed class BackupAges(SimCluster cluster, SimBucket bucket, CauseChains chains)
{
    /// <summary>The date of a point is corrected by the clocks of other nodes, whose answers may take this long.</summary>
    private static readonly TimeSpan Slack = ILocalGroups.StatusTimeout;

    private readonly Dictionary<string, TimeSpan> _completeUntil = [];      // by the id of a point

    public void Check(Manifest? lastBackup, Manifest? lastIncrement)
    {
        var backup = CompleteUntil(lastBackup);
        var point = TimeSpan.FromTicks(Math.Max(backup.Ticks, CompleteUntil(lastIncrement).Ticks));
        foreach (var member in cluster.Running)
        {
            var status = member.Admin.BackupStatus;
            Require(member, status.LastGoodTime, backup);
            Require(member, status.LastPointTime, point);
        }
    }

    private TimeSpan CompleteUntil(Manifest? point)
    {
        if (point is null)
            return TimeSpan.Zero;
        if (_completeUntil.TryGetValue(point.Id, out var known))
            return known;
        var entries = bucket.EntriesOf(point.Id).Select(entry => (entry.Part, entry.Key));
        return _completeUntil[point.Id] = chains.FirstMissing(entries) ?? cluster.Simulation.Now;
    }

    private void Require(SimMember member, DateTimeOffset? reported, TimeSpan completeUntil)
    {
        if (reported - SimClock.Start is { } time && time > completeUntil + Slack)
            cluster.Simulation.Fail("Backups Know Their Age", $"{member} reports {time}, and the target lacks a write of {completeUntil}");
    }
}
