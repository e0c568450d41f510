using Actors.Membership;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Cuts the log below the position that the stored state covers. A replica that lacks entries from before the cut gets the state instead.</summary>
internal abstract partial class Replica
{
    // ---- Cutting ----

    // A state transfer that is under way needs the log from its position on.
    private long MayCutUpTo
    {
        get
        {
            var covered = Math.Min(_applier.FlushedIndex, _commit);     // the state of a lossy group's primary may be ahead of the commit
            return Math.Min(covered, Math.Min(KeptFrom, _transfer.KeptFrom));
        }
    }

    private bool OwesCut => _log.Base.Position.Index < _applier.ReplayBarrier;

    protected void CutLog()
    {
        if (_records.Genesis.IsEmpty)
            return;
        if (OwesCut)
            _log.CutAll(Math.Min(_applier.ReplayBarrier, MayCutUpTo));
        _log.Cut(MayCutUpTo);
        _store.Save();
        TrimWhenQuiet();
    }

    /// <summary>The log after this index is kept, because a follower with the state up to this index needs it.</summary>
    protected virtual long KeptFrom =>
        _followers.Count == 0 ? long.MaxValue : _followers.All.Min(follower => follower.KeptFrom(_log.Last.Index, _log.Bytes));

    private void ChangingOver(object message)
    {
        switch (message)
        {
            case ReplicaStore.RunEnded m: m.Done?.Invoke(); Context.Stop(Self); break;
            case StoreFailed m: throw new StoreFailedException(m.Reason);
            case StatusRequest m: OnStatusRequest(m); break;
            case ReplicationMessage or Subscribe or Unsubscribe or Operations.Freeze when _isLeavingMode: Context.Parent.Tell(new ForNextRun(_settings.Id, [message])); break;
            case Subscribe m: _watchers.Add(m); break;      // the watch ends with this run
            case AskRevision m: m.Complete(_applier.Revision); break;
        }
    }
}
