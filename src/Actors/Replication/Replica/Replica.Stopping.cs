using Actors.Membership;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Before its node stops in order, a replica leaves the view if enough members remain. Then it tells the node.</summary>
/// <remarks>It serves while the application stops. At last it stores its state, because the next program may have other logic.</remarks>
internal abstract partial class Replica
{
    protected bool _isStopping;             // the node is about to stop, so this replica must not begin to lead
    private TimeSpan? _stoppingSince;       // null again when the node was told
    private bool _owesLastFlush;

    /// <summary>A stop leaves at least three members, because a smaller view survives no further failure.</summary>
    protected int FewestAfterStop => Math.Max(3, _settings.MinInView);

    protected TimeSpan StoppingFor => Now - (_stoppingSince ?? Now);

    /// <summary>Called after each message while the node waits for this replica. True when there is nothing left to wait for.</summary>
    protected abstract bool PursueStop();

    /// <summary>Why the view keeps <paramref name="id"/> although its node stops; null when it may leave.</summary>
    protected string? WhyStays(MemberId id, View view, Func<MemberId, bool> answers)
    {
        if (!view.IsMember(id))
            return null;
        var rest = view.Without(id).Members;
        var majority = Quorum.Majority(rest.Count);
        var needed = Math.Max(FewestAfterStop, majority);
        if (rest.Count(answers) < needed)
            return $"fewer than {needed} members that answer would remain";
        return _settings.RegionOf is { } regionOf && rest.CountBy(member => regionOf(member.Node)).Any(region => region.Value >= majority)
            ? "one region would have a majority (survive = region)"
            : null;
    }

    // The heartbeat of each role lets time pass for PursueStop.
    private void BeginStop() => (_isStopping, _stoppingSince) = (true, Now);

    private void EndWithLastFlush()
    {
        var isFlushing = _applier.StoredIndex < _applier.FlushedIndex;
        if (isFlushing || _store.IsEnding)
            return;
        _transfer.StopCatchUp();
        _store.Save();
        _store.Flush();
        _store.EndRun(new WriteSet());
    }

    private void ContinueStop()
    {
        if (_owesLastFlush)
            EndWithLastFlush();
        if (_stoppingSince is null || _store.IsEnding || !PursueStop())
            return;
        _stoppingSince = null;
        Context.Parent.Tell(ReadyToStop.Instance);
    }
}
