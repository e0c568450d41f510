using Actors.Replication.Operations;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>The accepted losses that a replica knows: those in its own log, and those that other replicas have reported.</summary>
internal sealed class LossHistory(GroupKeys keys, Func<IReadOnlyList<Loss>> ofLog)
{
    private LossRecord _told = LossRecord.None;

    public bool HasChanges { get; private set; }

    /// <summary>The losses that this replica's messages carry.</summary>
    public IReadOnlyList<Loss> Known => IsReturning ? _told.Told : ofLog();

    /// <summary>The losses of the group that this replica joins again.</summary>
    public IReadOnlyList<Loss> Told => _told.Told;

    /// <summary>Losses that operators accepted independently of the known ones, so that two groups went on.</summary>
    public IReadOnlyList<Loss> Rivals => _told.Rivals;

    /// <summary>The number of committed entries that only this replica had, and that it has put aside.</summary>
    public long Aside => _told.Aside;

    /// <summary>True when the group went on without this replica, and its log does not show that yet. The group may lack entries that are committed in this log.</summary>
    public bool IsReturning => _told.Told.Count > 0 && AcceptedLosses.Compare(ofLog(), _told.Told) is not (Kinship.Same or Kinship.Ahead);

    /// <summary>The first loss that this replica's log does not show. The log agrees with the group's at most up to there.</summary>
    public Loss Parting
    {
        get
        {
            var own = ofLog();
            return _told.Told.First(loss => !own.Contains(loss));
        }
    }

    public void Load(IStore store)
    {
        if (store.Get(Table.Meta, keys.Losses) is { } bytes)
            _told = LossRecord.Decode(bytes);
    }

    /// <summary>Notes the losses of the group that went on without this replica.</summary>
    public void Heed(IReadOnlyList<Loss> losses) => (_told, HasChanges) = (_told with { Told = losses, Rivals = [] }, true);

    /// <summary>Notes the losses of another group that went on independently. False when they are known already.</summary>
    public bool AddRivals(IReadOnlyList<Loss> losses)
    {
        var rivals = AcceptedLosses.Union(_told.Rivals, losses);
        if (rivals.Count == _told.Rivals.Count)
            return false;
        (_told, HasChanges) = (_told with { Rivals = rivals }, true);
        return true;
    }

    public void PutAside(long entries) => (_told, HasChanges) = (_told with { Aside = _told.Aside + entries }, true);

    /// <summary>Forgets what other replicas reported, because the operator has chosen this replica.</summary>
    public void Settle() => (_told, HasChanges) = (_told with { Told = [], Rivals = [] }, true);

    public void AddTo(WriteSet writes)
    {
        if (HasChanges)
            writes.Put(Table.Meta, keys.Losses, _told.Encode());
        HasChanges = false;
    }
}
