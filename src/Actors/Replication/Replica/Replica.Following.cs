using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>What a replica does with entries from the replica that it follows: it takes, saves and acknowledges them.</summary>
internal abstract partial class Replica
{
    protected readonly Upstream _upstream = new();

    /// <summary>The replica that sends entries to this one; none when there is none.</summary>
    protected abstract NodeId Source { get; }

    /// <summary>Takes the entries of a message. False when they do not fit this log, of which the sender is told, or when they are damaged.</summary>
    protected bool Take(Append m)
    {
        var end = _log.Last;
        var offered = Offer(m);
        if (_log.Last != end)
            _logTime.ContinueFrom(_log.LastTimestamp);
        switch (offered)
        {
            case Offered.NoMatch:
                var last = _log.LastAtOrBefore(m.Previous.Epoch, m.Previous.Index - 1);
                SendAfterSave(m.From.Node, new Mismatch(_settings.Id, Epoch, Id, m.Number, last) { Space = _space.Report });
                return false;
            case Offered.Broken:
                _logger.Warning("[{0}] entries after {1} from {2} do not follow by hash; dropped", _settings.Id, m.Previous, m.From);
                _store.Save();
                return false;   // the sender sends them again
        }

        _upstream.Took(m.Number, m.Previous.Index + m.Entries.Count);
        _retention.NoteHeldByAll(m.HeldByAll);
        _transfer.OnEntriesTaken();
        _traces.Taken(m.Traces, _log.Durable);

        // The disk works while this replica applies. Applying may also flush the state, and the stored state must never be ahead of the stored log.
        if (m.Commit > _commit && m.Entries.Count > 0)
            _store.Save();
        CommitUpTo(Math.Min(m.Commit, _upstream.Matched));
        _upstream.Clock = new PeerClock(m.Stamps.Sent, Now);
        OnConfirmed(m.Applied, _freshness.ConfirmedBy(m.Stamps, Now));
        return true;
    }

    /// <summary>The sender vouches that no write after <paramref name="index"/> was acknowledged before <paramref name="time"/>.</summary>
    protected virtual void OnConfirmed(long index, TimeSpan time)
    {
        _freshness.Expect(index, time);
        _freshness.Reach(_commit);
    }

    private Offered Offer(Append m)
    {
        try
        {
            return _log.Offer(m.Previous, m.PreviousHash, m.Entries, Math.Max(_commit, _applier.Position.Index), OnEntry, OnRemoved);
        }
        catch (ContradictionException e) when (_settings.IsLossy)
        {
            throw new SupersededException($"{m.From} leads without the {_log.Last.Index - e.Index + 1} or more entries from {e.Index} on, of which this replica has applied some: they are lost");
        }
    }

    /// <summary>Saves the entries that were taken, and acknowledges them when they are durable.</summary>
    protected void SaveAndAcknowledge(Append m)
    {
        var nothingToSave = !_log.HasWrites && !_records.HasNewPromise && (m.Entries.Count == 0 || _store.Saves.AreDurable);
        _store.Save();
        if (nothingToSave)
            AcknowledgeSoon();
    }

    protected void AcknowledgeSoon()
    {
        if (_upstream.Schedule())
            Self.Tell(AckDue.Instance);
    }

    protected void OnAckDue()
    {
        _upstream.Unschedule();
        Acknowledge();
    }

    /// <summary>Tells the sender which entries are durable here. No message acknowledges more than that, and none is sent before the promise of the epoch is durable.</summary>
    protected void Acknowledge()
    {
        if (_upstream.Answering > 0 && PromiseIsDurable)
            Send(Source, new Appended(_settings.Id, Epoch, Id, _upstream.Answering, Math.Min(_upstream.Matched, _log.Durable))
            {
                Commit = _commit,
                LevelKnown = LevelKnown,
                Promise = LeasePromiseToSource,
                Applied = _applier.AppliedHash,
                Disk = OwnDisk,
                Space = _space.Report,
                Stamps = StampsFor(_upstream.Clock, ConfirmedToSource),
            });
    }

    /// <summary>See <see cref="Appended.Stamps"/>.</summary>
    protected virtual TimeSpan ConfirmedToSource => Now;

    /// <summary>See <see cref="Appended.Promise"/>.</summary>
    protected virtual TimeSpan LeasePromiseToSource => TimeSpan.Zero;

    protected void OnEntry(LogEntry entry)
    {
        if (entry.Index == 1)
            _records.TakeGenesis(entry.Frame);
        NoteViews(entry);
    }

    /// <summary>The entries from <paramref name="from"/> on were removed, because another leader's entries take their place.</summary>
    protected abstract void OnRemoved(long from);

    /// <summary>True when this replica may take the state from <paramref name="from"/>.</summary>
    protected virtual bool MayOffer(MemberId from) => from.Node == Source;

    /// <summary>The leader offers its state, because its log does not go back far enough.</summary>
    protected void OnStateOffer(StateOffer m)
    {
        if (m.To != Id || !MayOffer(m.From))
            return;
        if (_history.IsReturning && _log.Last.Index > 0)
            PutAsideFromLoss();
        else
            _transfer.OnOffer(m);
    }

    protected sealed class AckDue : INoSerializationVerificationNeeded
    {
        public static readonly AckDue Instance = new();
    }
}
