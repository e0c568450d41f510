using Actors.Membership;
using Actors.Timing;

namespace Actors.Replication.PrimaryBackup;

/// <summary>A primary with a lease answers reads without asking the others. It has the lease while a quorum has promised not to vote.</summary>
/// <remarks>
/// The answer to an <see cref="Append"/> promises not to vote for <see cref="Append.Promise"/>, counted from the receipt. The primary counts from the sending, which is earlier.
/// No membership event overrides a promise. Only the primary that got the promise can release it: it gives up its lease and asks another member to take over.
/// A restarted replica does not know its last promise, so it waits for the longest time that it ever promised.
/// </remarks>
internal sealed partial class PrimaryBackupReplica
{
    private Lease _lease = new(TimeSpan.Zero);      // of the present epoch
    private TimeSpan _votesFrom;                    // until then this replica has promised not to vote, not even for itself

    private bool MayVote => Now >= _votesFrom;

    private bool UsesLeases => _settings.Reads is ReadGuard.Lease;

    /// <summary>True while no other primary can have been elected. This is tested again after the state is read, because the process may have paused meanwhile.</summary>
    private bool LeaseHolds => UsesLeases && _commit >= _firstIndex && _lease.Holds(AnsweredByQuorum, Now);

    /// <summary>Makes the promise that the answer to the primary's message will contain.</summary>
    private void PromiseNoVote(TimeSpan lasts)
    {
        if (lasts <= TimeSpan.Zero)
            return;
        if (Now + lasts > _votesFrom)
            _votesFrom = Now + lasts;
        _records.VoteForNobody(lasts);      // durable before the answer, because a restarted replica waits for this time
    }

    protected override List<Reply>? ReadByLease(List<Request> reads)
    {
        if (_settings.IsLossy)
            return reads.ConvertAll(_clients.ReadStale);
        if (!LeaseHolds)
            return null;
        var read = reads.ConvertAll(_clients.ReadNow);
        return LeaseHolds ? read : null;
    }

    // An idle group has no lease. It asks for no promises, and a read wakes it.
    private void MeasureLease()
    {
        if (UsesLeases)
            _meter.Lease(!_idleness.IsIdle && LeaseHolds);
    }

    protected override TimeSpan LeasePromiseAskedBy(long number)
    {
        if (!UsesLeases)
            return TimeSpan.Zero;
        _lease.Sending(number, Now);
        return Lease.PromiseFor(_settings.LeaseDuration, _settings.MaxClockDrift);
    }

    private void AskToTakeOver(MemberId successor)
    {
        _lease.Surrender();
        Send(successor.Node, new TakeOver(_settings.Id, Epoch, Id, successor));
        if (_settings.IsLossy)
            EnterBackup(default);       // entries that it orders from here on would be lost
    }
}
