using Actors.Membership;
using Actors.Replication.Client;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Local → node: delete the copy of a group that has moved away.</summary>
/// <param name="Membership">The stored record that the order is about. A node that was taken in again since has another one.</param>
/// <param name="LeftOutBy">A committed position of the group after the removal.</param>
internal sealed record DeleteCopy(GroupId Group, byte[] Membership, LogPosition LeftOutBy) : INoSerializationVerificationNeeded;

// How this node follows the root: where its clients look, which replicas it starts or stops, and which copies it deletes.
internal sealed partial class ReplicationNode
{
    private readonly HashSet<GroupId> _barred = [];
    private readonly Dictionary<GroupId, (int Level, bool RunsOnce)> _machineLevels = [];

    private bool HasRoot => _environment.Root is { BeginsGroups: true };

    private bool IsRecordedHere(GroupId group) => _environment.Root?.HoldersOf(group)?.Contains(_environment.Node) is true;

    private void OnRootChanged(RootChanged m)
    {
        foreach (var group in m.Groups ?? [.. _groups.Keys.Union(_clients.Keys)])
        {
            _clients.GetValueOrDefault(group)?.Tell(NodesFor(group));
            if (_groups.ContainsKey(group))
                FollowRoot(group, m);
        }
    }

    private void FollowRoot(GroupId group, RootChanged news)
    {
        if (!_replicas.TryGetValue(group, out var replica))
        {
            if (!_roles.ContainsKey(group) && !_elsewhere.Contains(group))
                Begin(group);       // a directory with named members can move now
            else if (_elsewhere.Contains(group) && IsRecordedHere(group))
                AskAgain(group);
        }
        else if (_barred.Contains(group) == (_environment.Root!.WhyBarred(group) is not null))
        {
            replica.Tell(news);
        }
        else if (!replica.IsNobody() && (_barred.Contains(group) || _roles.GetValueOrDefault(group) is not ReplicaRole.OutOfService))
        {
            Context.Stop(replica);      // the next run is of the other kind
        }
    }

    /// <summary>Takes the group out of service on this node, if the root says so. That ends when the root no longer does.</summary>
    private bool Bar(GroupId group)
    {
        _barred.Remove(group);
        if (_environment.Root?.WhyBarred(group) is not { } why)
            return false;
        if (_elsewhere.Contains(group))
            return true;
        _barred.Add(group);
        NoteRole(group, ReplicaRole.OutOfService);
        Context.Watch(_replicas[group] = Context.ActorOf(RetiredReplica.Props(_environment, group, why), ReplicaName(group)));
        return true;
    }

    private bool IsFounder(GroupSettings group) =>
        (_environment.Root?.FoundersOf(group) ?? group.InitialMembers).Contains(_environment.Node);

    private NodesChanged NodesFor(GroupId group)
    {
        var all = _environment.Nodes;
        var first = _environment.Root?.HoldersOf(group) ?? _groups.GetValueOrDefault(group)?.InitialMembers ?? [];
        first = HasRoot ? [.. first.Where(all.Contains)] : first;
        var nodes = HasFixedNodes(group) ? first : [.. first, .. all.Except(first)];
        return new NodesChanged(nodes, _environment.IsLarge ? [.. first.Union([_environment.Node])] : nodes) { Holders = first.Count };
    }

    private IActorRef ClientOf(GroupId group)
    {
        if (_clients.TryGetValue(group, out var client))
            return client;
        if (IsDeleted(group))
            return Refuser;
        StartClient(group);
        return _clients[group];
    }

    private (int Level, bool RunsOnce) MachineLevelOf(GroupId group) =>
        _environment.Root is null ? (byte.MaxValue, false)
        : _machineLevels.TryGetValue(group, out var level) ? level
        : _machineLevels[group] = HighestLevelOf(_groups[group]);

    // The factory is the application's code. A node on which it fails gets no copy.
    private (int Level, bool RunsOnce) HighestLevelOf(GroupSettings group)
    {
        try
        {
            var machine = GroupDescriptor.Of(group.Id, group.StateMachine);
            return (machine.HighestLevel, machine.RunsOnce);
        }
        catch (Exception e)
        {
            _logger.Error(e, "[{0}] the state machine cannot be made, so {1} gets no copy", group.Id, _environment.Node);
            return default;
        }
    }

    // The promise stays, and so do entries that were put aside.
    private void OnDeleteCopy(DeleteCopy m)
    {
        var (keys, writes) = (new GroupKeys(m.Group), new WriteSet());
        if (!_elsewhere.Contains(m.Group) || _replicas.ContainsKey(m.Group) || Timers.IsTimerActive(m.Group) || !IsStored(keys, m))
            return;
        writes.DeleteRange(Table.Log, keys.Entry(0), keys.Entry(long.MaxValue));
        writes.DeleteRange(Table.State, keys.Begin, keys.End);
        foreach (var key in (byte[][])[keys.Base, keys.Genesis, keys.Record, keys.Erasure])
            writes.Delete(Table.Meta, key);
        writes.Put(Table.Meta, keys.Membership, new MembershipRecord(default, 0, m.LeftOutBy).Encode());
        _replicas[m.Group] = ActorRefs.Nobody;      // no replica may read the store before it has this write
        _writer.Tell(new StoreWrite(writes, true, Self, new CopyDeleted(m.Group)));
    }

    private bool IsStored(GroupKeys keys, DeleteCopy order)
    {
        try
        {
            return _environment.Store.Get(Table.Meta, keys.Membership).AsSpan().SequenceEqual(order.Membership);
        }
        catch (StoreFailedException)
        {
            return false;
        }
    }

    private void OnCopyDeleted(GroupId group)
    {
        _replicas.Remove(group);
        _logger.Info("[{0}] the copy on {1} is deleted, because the group has moved", group, _environment.Node);
        var keys = new GroupKeys(group);
        _environment.Reclaimer?.Reclaim(keys.Begin, keys.End);
    }

    private sealed record CopyDeleted(GroupId Group) : INoSerializationVerificationNeeded;
}
