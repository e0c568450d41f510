using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Node → replica: the <see cref="SpaceLevel"/> of the volume has changed.</summary>
internal sealed record SpaceChanged(SpaceLevel Before) : INoSerializationVerificationNeeded;

// Tells the replicas and the operator when the volume fills up, or has space again.
internal sealed partial class ReplicationNode
{
    private (SpaceLevel Level, long Total) _volume;

    private void WatchSpace()
    {
        if (_environment.Volume is not { Space: { } space, Level: var level } || (level, space.Total) == _volume)
            return;
        var before = _volume.Level;
        _volume = (level, space.Total);
        ShareMemory();
        if (level == before)
            return;
        ForwardToReplicas(new SpaceChanged(before));
        var free = $"{space.Free >> 20} MiB are free, and actors.disk-reserve is {space.Reserve >> 20} MiB";
        if (level >= SpaceLevel.Full && before < SpaceLevel.Full)
            _logger.Warning("the disk of {0} is full ({1}): delete data, or enlarge the volume", _environment.Node, free);
        else if (level < SpaceLevel.Full && before >= SpaceLevel.Full)
            _logger.Info("the disk of {0} has space again ({1})", _environment.Node, free);
    }
}
