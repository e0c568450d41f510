using Actors.Replication;
using Akka.Actor;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>Takes each replica of a node with a damaged store out of service, as soon as its group can do without it.</summary>
/// <remarks>A node reports its damage before it asks the others. So two damaged nodes never count on each other.</remarks>
internal sealed class DamagedReplicas(IGroupHost self, Examination examination, DamageRecord damage, ILoggingAdapter log)
{
    private bool _isLogged;

    public async Task StopUnneededAsync()
    {
        if (damage.Reason is not { } reason)
            return;
        if (!_isLogged)
            log.Error("the store of {0} is damaged, see 'actors status': {1}", self.Id, reason);
        _isLogged = true;

        var report = await examination.RunAsync(null).ConfigureAwait(false);
        var unneeded = report.Replicas
            .Where(replica => replica.Node == self.Id && replica.Role is not (ReplicaRole.Outside or ReplicaRole.OutOfService))
            .Where(replica => report.WithEnoughGoodDisks.Contains(replica.Group))
            .Select(replica => self.SettingsOf(replica.Group)).OfType<GroupSettings>().Select(group => group.Id).ToList();
        if (unneeded.Count == 0)
            return;
        damage.Add(reason, unneeded);
        self.Replicas.Tell(new RootChanged(unneeded), ActorRefs.NoSender);
        log.Warning("{0} leaves service in {1}, because its store is damaged", self.Id, string.Join(", ", unneeded));
    }
}
