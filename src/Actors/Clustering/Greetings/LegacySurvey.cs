using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>Finds out which groups a cluster has from before the root. The status of its nodes shows them.</summary>
internal sealed class LegacySurvey(ILocalGroups self, LocalRoot local, ClusterSettings settings)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public async Task RunAsync(CancellationToken stop)
    {
        await Task.Delay(Pause, self.Time, stop).ConfigureAwait(false);
        while (local.Identity is null)
        {
            var asked = local.Absent.Keys.Concat(local.IsReleased ? [] : local.Replicas.Keys.Take(3)).Distinct().Order();
            await Task.WhenAll(asked.Select(SurveyAsync).Append(Task.Delay(Pause, self.Time, stop))).ConfigureAwait(false);
        }
    }

    private async Task SurveyAsync(GroupId group)
    {
        var replicas = await self.ClientOf(group).StatusAsync(Placer.StatusTimeout, asksAll: true).ConfigureAwait(false);
        var answers = replicas.Where(each => each.Role is not ReplicaRole.OutOfService).ToList();
        if (answers.Exists(each => each.HighestLevel < GroupLevel.MetadataGroup))
            local.IsReleased = true;
        var asked = self.SettingsOf(group) is { HasDefaultMembers: false } named && group == GroupSettings.Directory
            ? named.InitialMembers
            : settings.InitialNodes;
        if (answers.Exists(each => each.LastIndex > 0 || each.Purge is { HasData: true } && each.Role is ReplicaRole.Outside))
            local.Absent.TryRemove(group, out _);
        else
            local.Absent[group] = !asked.Except(answers.Select(each => each.Node)).Any();
    }
}
