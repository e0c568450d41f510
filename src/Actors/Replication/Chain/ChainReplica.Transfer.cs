using Actors.Membership;

namespace Actors.Replication.Chain;

/// <summary>The state for a new tail comes from a middle member, if there is one. The head is busy with ordering, and the tail with answers and with the log for the new tail.</summary>
/// <remarks>The tail sends the log itself. It asks its predecessor to send the state.</remarks>
internal sealed partial class ChainReplica
{
    /// <summary>The predecessor of the tail, which sends the state. None in a chain of two, where the tail sends its state itself.</summary>
    private MemberId Lender => IsTail && _record!.View.Members.Count > 2 ? _predecessor : default;

    // While another member sends the state, this log must keep the entries that follow that state.
    public override long KeptFrom => _successorProgress is { LacksState: true } && !Lender.IsNone ? _log.Base.Position.Index
        : _successorProgress?.KeptFrom(_log.Last.Index, _log.Bytes) ?? long.MaxValue;

    protected override bool MayOffer(MemberId from) => _record!.View.IsMember(from);

    protected override void OfferState(Progress progress)
    {
        if (Lender.IsNone)
        {
            base.OfferState(progress);
            return;
        }

        progress.LacksState = true;
        Send(Lender.Node, new LendState(_settings.Id, Epoch, Id, Lender, progress.Id, _log.Base.Position.Index));
    }

    private void OnLendState(LendState m)
    {
        if (m.To != Id || m.From != Successor)
            return;
        if (_transfer.Senders.FindOffer(m.Learner)?.Position.Index < m.AtLeast)
            _transfer.Senders.Stop(m.Learner);      // the tail was restarted, and has cut more of its log
        if (_applier.StoredIndex >= m.AtLeast)
            Send(m.Learner.Node, _transfer.Senders.Offer(m.Learner));
        else
            _store.Flush();       // the tail asks again at its next heartbeat
    }
}
