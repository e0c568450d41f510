using Akka.Actor;

namespace Actors.Replication;

/// <summary>A quiet group trims its log, as far as all its replicas have the entries.</summary>
/// <remarks>Each replica does so by its own timer, which wakes no idle group. The stored changes for watches stay.</remarks>
internal abstract partial class Replica
{
    private long _heldByAll;        // it stays while a node is away, so that the node needs no state transfer
    private long _trimmedUpTo;

    /// <summary>The committed index that every node of the group holds; 0 when this replica cannot tell by itself.</summary>
    protected virtual long HeldByAllNodes =>
        IsLeader && View!.Nodes.All(node => node == _environment.Node || Array.Exists(_followers.All, each => each.Id.Node == node))
            ? Math.Min(_commit, HeldByFollowers)
            : 0;

    private long QuietLogBytes => Math.Min(_settings.QuietLogBytes, _store.Memory.ShardLog / 16);

    private void NoteHeldByAll(long index) => _heldByAll = Math.Max(_heldByAll, index);

    private void TrimWhenQuiet()
    {
        if (_log.MayExceed(2 * QuietLogBytes) && !_settings.IsLossy && !Timers.IsTimerActive(nameof(TrimTick)))
            Timers.StartSingleTimer(nameof(TrimTick), new TrimTick(_log.AppendedBytes), _settings.QuietLogInterval);
    }

    private void OnTrimTick(TrimTick m)
    {
        NoteHeldByAll(HeldByAllNodes);
        var isQuiet = _log.AppendedBytes - m.AppendedBytes < _settings.QuietLogBytes;
        var upTo = Math.Min(Math.Min(_heldByAll, HeldByFollowers), MayCutUpTo);
        if (isQuiet && upTo > _trimmedUpTo && !_records.Genesis.IsEmpty)
        {
            _trimmedUpTo = upTo;
            _log.CutAllBut(QuietLogBytes, upTo);
            _store.Save();
        }

        TrimWhenQuiet();
    }

    /// <param name="AppendedBytes">The log's count when the interval began.</param>
    private sealed record TrimTick(long AppendedBytes) : INoSerializationVerificationNeeded;
}
