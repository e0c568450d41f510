namespace Actors.Replication.Chain;

/// <summary>The tail of a chain with a lease answers reads at once, because no other member can be the tail meanwhile.</summary>
/// <remarks>
/// The tail's machine asks the directory for the epochs of its chains. The answer shows that this replica was still the tail after the question was sent. The lease begins at that moment, and
/// lasts for <see cref="LeaseTime"/>. A tail of a later view learns of its view after the directory gave that answer. From then on it commits and answers nothing for the
/// length of a lease, plus the possible drift of clocks. No clock of the directory is used. The new tail need not wait when the old tail is a member of the later view, because the old tail
/// gives up its lease when it promises the new epoch.
/// </remarks>
internal sealed partial class ChainReplica
{
    private TimeSpan _leaseUntil;       // zero when there is no lease
    private TimeSpan _silentUntil;      // until then the tail of an earlier view may answer reads

    private bool UsesLeases => _settings.HasLeases;

    public override bool ReadsHere => LeaseHolds || LinkLeaseHolds;

    // The log has every entry that earlier tails have committed: none of them is after the end that this log, or the predecessor's, had at the entry into the view.
    private bool LeaseHolds => UsesLeases && _serving && IsTail && PromiseIsDurable && !MustBeSilent && _commit >= Math.Max(_entered, _floor) && Now < _leaseUntil;

    /// <summary>Commits and reads nothing for the length of a lease. The tail of an earlier view may not know of this view, and may still answer reads by its lease.</summary>
    private void BeSilentForALease()
    {
        if (LongestPromise > TimeSpan.Zero)
            _silentUntil = Now + LongestPromise;
    }

    public override bool HasLatest => _serving && IsTail && _commit >= Math.Max(_entered, _floor);

    // No lease is older than the first view of a mode.
    private bool MustBeSilent => Now < _silentUntil && Epoch != ModeSince;

    private void OnLeaseRenewed(LeaseRenewed m)
    {
        if (!_serving || !AnswersByLease)
            return;
        if (m.Epoch == _record!.Epoch)
            _leaseUntil = m.AskedAt + LeaseTime;
        else if (m.Epoch > _record.Epoch)
            SendToDirectory(new ReadRecord(_settings.Id));      // no other member has sent the later view yet
    }

    private void OnRequestsAtTail(Requests m)
    {
        if (!LeaseHolds || m.Items.Any(r => r.Kind is not RequestKind.Read))
            OnRequestsElsewhere(m);
        else if (_admission.IsNew(m))
            AnswerByLease(m);
    }

    private void AnswerByLease(Requests m)
    {
        if (ReadByLease([.. m.Items]) is { } read)
            _clients.SendReplies(m.ReplyTo, m.Number, read);
        else
            _clients.Redirect(m.ReplyTo, m.Number);
    }

    // The lease is checked again after the state was read. A pause after that does no harm.
    protected override List<Reply>? ReadByLease(List<Request> reads)
    {
        if (!LeaseHolds)
            return null;
        var read = reads.ConvertAll(_clients.ReadNow);
        return LeaseHolds ? read : null;
    }
}
