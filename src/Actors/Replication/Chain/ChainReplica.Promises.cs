using Actors.Timing;

namespace Actors.Replication.Chain;

/// <summary>Keeps leases safe while the members have different settings, as in a rolling change.</summary>
/// <remarks>
/// Any member may be the next tail. So each one promises how long it would stay silent, and stores the promise before it sends a message.
/// The shortest promise runs down the chain in <see cref="Append"/> and up in <see cref="Appended"/>. No lease is longer than that allows.
/// A learner promises nothing that matters, because no tail promotes it while an earlier lease may hold.
/// </remarks>
internal sealed partial class ChainReplica
{
    /// <summary>Allows no lease. Zero cannot say that, because the last release reads it as no limit.</summary>
    private static readonly TimeSpan NoPromise = TimeSpan.FromMicroseconds(1);

    private TimeSpan _promisedBefore;       // by all members before this one, in this view
    private TimeSpan _promisedAfter;        // by all members after this one, in this view

    private TimeSpan OwnPromise => UsesLeases ? Lease.PromiseFor(_settings.LeaseDuration, _settings.MaxClockDrift) : TimeSpan.Zero;

    /// <summary>An earlier run may have promised more than the present settings.</summary>
    private TimeSpan LongestPromise => _records.Promise.NoVoteFor;

    private TimeSpan PromisedBefore => IsHead ? TimeSpan.MaxValue : _promisedBefore;

    private TimeSpan PromisedAfter => IsTail ? TimeSpan.MaxValue : _promisedAfter;

    private TimeSpan LeaseTime => Shorter(PromisedBefore, PromisedAfter) is var promised && promised < OwnPromise
        ? promised / (1 + _settings.MaxClockDrift)
        : _settings.LeaseDuration;

    // Only with reads = any does a tail wait for the links before it.
    protected override TimeSpan LeasePromiseToSource => ReadsAnywhere ? Shorter(OwnPromise, PromisedAfter) : NoPromise;

    protected override TimeSpan LeasePromiseAskedBy(long number) => UsesLeases ? Shorter(OwnPromise, PromisedBefore) : NoPromise;

    private void BeginPromises()
    {
        _records.VoteForNobody(OwnPromise);
        (_promisedBefore, _promisedAfter) = (NoPromise, NoPromise);
    }

    /// <summary>Forgets the longer promise of an earlier run, once the leases of all views of that run have ended.</summary>
    private void ShortenPromise()
    {
        if (!_serving || LongestPromise <= OwnPromise || TimeInNewView <= LongestPromise)
            return;
        _records.PromiseOnly(OwnPromise);
        _store.Save();
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
