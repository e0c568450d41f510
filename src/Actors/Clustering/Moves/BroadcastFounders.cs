using Actors.Broadcast;
using Actors.Membership;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>Looks after a broadcast group that is added when the initial nodes are no longer the nodes of the cluster.</summary>
internal sealed class BroadcastFounders(
    BroadcastHandle broadcast, LocalRoot local, IReadOnlyList<NodeId> initialNodes, TimeProvider time, ILoggingAdapter log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A participant that restarts never answers.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    /// <summary>Ends when a group with agreed views has begun. For one with fixed members, it only logs what is wrong.</summary>
    public async Task RunAsync(BroadcastSettings group, CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(Pause, time, stop).ConfigureAwait(false);
            if (local is not { IsCurrent: true, IsRegistered: true, Copy: { Cluster.IsSettled: true } copy })
                continue;
            if (group.MayJoin is null)
            {
                Warn(group, copy);
                return;
            }

            var step = ReplaceGoneAsync(group, copy).WaitAsync(Patience, time, stop);
            await ((Task)step).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (step.IsCompletedSuccessfully && await step.ConfigureAwait(false))
                return;
        }
    }

    private void Warn(BroadcastSettings group, RootCopy copy)
    {
        if (GoneMembers.TroubleOf(group, copy) is { } trouble)
            log.Error("{0}", trouble.Line);
        else if (broadcast.Group(group.Id) is OutsideGroup outside && group.Members.SequenceEqual(initialNodes))
            log.Warning("{0}", outside.Refusal);
    }

    /// <summary>Lets other nodes found the group in place of those that are gone. Returns true when the group has a view.</summary>
    private async Task<bool> ReplaceGoneAsync(BroadcastSettings group, RootCopy copy)
    {
        if ((await broadcast.Group(group.Id).MembersAsync().ConfigureAwait(false)).Number > 0)
            return true;
        List<NodeId> gone = [.. group.Members.Where(copy.IsGone)];
        if (gone.Count > 0)
            await broadcast.MoveAsync(group.Id, gone, gone, [.. copy.Usable.Select(node => node.Name)]).ConfigureAwait(false);
        return false;
    }
}
