using Actors.Membership;
using Akka.Event;

namespace Actors.Replication;

/// <summary>After an operator has accepted a loss, a member that was given up may come back. Its log may have committed entries that the group lacks. The replica puts these aside.</summary>
internal abstract partial class Replica
{
    protected readonly LossHistory _history;
    protected IReadOnlyList<Loss> _losses = [];     // those of the newest view entry

    public virtual IReadOnlyList<Loss> LossesInLog =>
        _log.Last < Changed?.At ? [.. Changed!.First.Losses.Where(loss => loss.At.Epoch <= _log.Last.Epoch)] : _losses;

    /// <summary>Adds <see cref="ReplicaMessage.Losses"/> to a message, if the protocol sends them.</summary>
    protected virtual ReplicationMessage WithLosses(ReplicationMessage message) => message;

    /// <summary>True when this replica may take the primary's message. If the message contradicts entries that are committed here, the replica puts its log aside and begins empty.</summary>
    protected bool Reconcile(Append m)
    {
        if (!_history.IsReturning)
            return true;
        if (IsCutBeyondParting(m.Previous))
        {
            PutAsideFromLoss();
            return false;
        }

        if (m.Previous.Index > _log.Last.Index)
            return true;
        var start = _log.Base.Position.Index;
        if (m.Previous.Index >= start && _log.At(m.Previous.Index).Position != m.Previous)
        {
            var last = _log.LastAtOrBefore(m.Previous.Epoch, Math.Max(0, m.Previous.Index - 1));
            SendAfterSave(m.From.Node, new Mismatch(_settings.Id, Epoch, Id, m.Number, last) { Space = _space.Report });
            return false;
        }

        foreach (var entry in m.Entries)
        {
            if (entry.Index > Settled)
                break;
            if (entry.Index < start || entry.Hash == _log.At(entry.Index).Hash)
                continue;
            PutAside(entry.Index);
            return false;
        }

        return true;
    }

    /// <summary>True when this log differs from the group's at or before the place where this log was cut. The group's log is known there by its latest loss and by <paramref name="position"/>.</summary>
    private bool IsCutBeyondParting(LogPosition position)
    {
        var start = _log.Base.Position;
        return start.Index >= _history.Told[^1].At.Index
            || (position.Index == start.Index && position != start)
            || (position.Index < start.Index && position.Epoch > start.Epoch);      // epochs never fall along a log
    }

    // The logs differ at the latest from the loss on. No message shows the exact place.
    private void PutAsideFromLoss() => PutAside(Math.Min(_history.Parting.At.Index, _log.Last.Index + 1));

    private long Settled => Math.Max(_commit, _applier.Position.Index);

    /// <summary>Puts the log from <paramref name="first"/> on aside, and begins empty. The state stays, so that a state transfer finds the parts that are still the same.</summary>
    protected void PutAside(long first)
    {
        _store.Save();
        _store.CopyAside(first, _history.Told[^1].At.Epoch);
        var only = Math.Max(0, Settled - first + 1);
        _history.PutAside(only);
        _meter.Loss(only);
        _logger.Warning("[{0}] the group went on without {1} committed entries that only {2} had, from {3} on; its log from there is put aside", _settings.Id, only, _environment.Node, first);
        _transfer.RestartEmpty();
    }
}
