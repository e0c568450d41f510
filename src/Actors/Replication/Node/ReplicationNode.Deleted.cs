using Actors.Membership;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Local → node: end the groups that the root has deleted, and remove all that the store has of them.</summary>
internal sealed record DropDeleted : INoSerializationVerificationNeeded;

// The groups that were deleted. Their ids are never used again.
internal sealed partial class ReplicationNode
{
    private readonly HashSet<GroupId> _ending = [];     // their replicas may still write
    private IActorRef? _deletedGroups;

    private IActorRef Refuser => _deletedGroups ??= Context.ActorOf(DeletedGroups.Props(_environment), "deleted");

    private bool IsDeleted(GroupId group) => _environment.Root?.IsDeleted(group) is true;

    // The store also has groups that this process has never started: they were deleted while it was down, or just before a crash.
    private void OnDropDeleted()
    {
        foreach (var group in _groups.Keys.Union(_clients.Keys).Union(StoredGroups()).Where(IsDeleted).Except(_ending).ToList())
        {
            if (_clients.Remove(group, out var client))
                Context.Unwatch(client).Tell(PoisonPill.Instance);      // it ends the calls in its mailbox too
            if (ReplicaOf(group) is var replica && replica.IsNobody())
            {
                Drop(group);
                continue;
            }

            _ending.Add(group);
            Context.Stop(Context.Watch(Context.Unwatch(replica)));      // gives one notice, also for a replica that has ended already
        }
    }

    private List<GroupId> StoredGroups()
    {
        try
        {
            return [.. GroupKeys.RecordsIn(_environment.Store).Select(record => record.Group)];
        }
        catch (StoreFailedException)
        {
            return [];
        }
    }

    private void Drop(GroupId group)
    {
        _beats.End(group);
        OnReadsByLease(new ReadsByLease(group, false));
        Timers.Cancel(group);
        _ending.Remove(group);
        _groups.Remove(group);
        _roles.Remove(group);
        _replicas.Remove(group);
        _pauses.Remove(group);
        _watchdogs.Remove(group);
        _incarnations.Remove(group);
        _hopeless.Remove(group);
        _barred.Remove(group);
        _machineLevels.Remove(group);
        _elsewhere.Remove(group);
        _environment.Root!.Forget(group);
        if (!_groups.Keys.Any(other => other.Name == group.Name))       // the next generation has the same series
            ReplicaMeter.OnDeleted(group, _environment.Node);
        ShareMemory();
        StopWhenReady();

        var writes = new WriteSet();
        foreach (var keys in (GroupKeys[])[new(group), new(group, isVolatile: true)])
        {
            foreach (var table in Enum.GetValues<Table>())
                writes.DeleteRange(table, keys.Begin, keys.End);
        }

        _writer.Tell(new StoreWrite(writes, true, Self, new Dropped(group)));
    }

    private void OnDropped(GroupId group)
    {
        _logger.Info("[{0}] the group is deleted, and {1} has no data of it", group, _environment.Node);
        var keys = new GroupKeys(group);
        _environment.Reclaimer?.Reclaim(keys.Begin, keys.End);
    }

    // A client outside the cluster knows only the name of a group, which is also the id of its first generation.
    private void OnMessageForDeleted(ReplicationMessage m)
    {
        if (((m as Requests)?.ReplyTo ?? (m as AskChanges)?.ReplyTo) is not { } client)
            return;
        if (_environment.Root!.PresentOf(m.Group) is var present && present != m.Group && !IsOfNode(client))
            OnReceive(m with { Group = present });
        else
            Refuser.Tell(m);
    }

    private static bool IsOfNode(string client) => client.Contains($"/{Name}/", StringComparison.Ordinal);

    private sealed record Dropped(GroupId Group) : INoSerializationVerificationNeeded;
}
