using System.Collections.Concurrent;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;

namespace Actors.Hosting;

/// <summary>Purges the files of a node that has lost its last group. No purge of a group would ever reach them.</summary>
/// <param name="isNew">True when the store was empty at the start.</param>
internal sealed class IdleNodePurge(LocalRoot local, IReclaimer reclaimer, ConcurrentDictionary<string, string> labels, bool isNew)
{
    private volatile bool _isClean = isNew;
    private volatile bool _isRunning;

    public void Tick()
    {
        var hasData = HasData();
        if (hasData)
            _isClean = false;
        labels[Purge.IdleLabel] = _isClean ? Purge.IdleAndClean : "";
        if (hasData || _isClean || _isRunning || !local.Copy.Cluster.IsSettled)
            return;
        _isRunning = true;
        reclaimer.EraseIfRoom(failure =>
        {
            _isClean = failure.Length == 0;
            _isRunning = false;
        });
    }

    private bool HasData() =>
        local.Copy.Groups.Values.Any(group => ReservedGroups.HasUserData(group.Group) && group.Nodes.Contains(local.Card.Name))
        || local.Replicas.Values.Any(note => note.Last.Index > 0 && ReservedGroups.HasUserData(note.Settings.Id));
}
