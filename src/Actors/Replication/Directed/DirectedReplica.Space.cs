using Actors.Storage;

namespace Actors.Replication.Directed;

/// <summary>An exhausted replica leaves the view. It cannot wait as a learner, because a view has only one.</summary>
internal abstract partial class DirectedReplica
{
    /// <summary>It still tries now and then, because the entries that it lacks may be deletions.</summary>
    private static readonly TimeSpan ExhaustedPause = TimeSpan.FromMinutes(1);

    private TimeSpan _epochLearnedAt;

    private bool WaitsForSpace => _store.Space is SpaceLevel.Exhausted && _record is not null && (IsInPause || LetsOthersGoFirst);

    private bool IsInPause => !IsBelowMin && Now - _enteredAt < ExhaustedPause;

    /// <summary>A dropped learner hears of the free place first. If it took that place again, a node with space might starve.</summary>
    private bool LetsOthersGoFirst => LacksAnotherNode && !IsPlaceLeftFree;

    // The other missing nodes ask once in each election timeout.
    private bool IsPlaceLeftFree => _record!.View.Learners.Count == 0 && Now - _epochLearnedAt >= 3 * _settings.ElectionTimeout;

    protected override bool CanDoWithout(Progress follower) => !_record!.View.IsMember(follower.Id) && !IsBelowMin;

    private void GoOnWithoutExhausted()
    {
        var learner = _record!.View.Learners is [var id] ? ProgressOf(id) : null;
        var getsNoFurther = learner is not null && (learner.IsSpared || (StaysOut(learner) && learner.Match >= _commit));
        var exhausted = getsNoFurther ? learner!.Id : _space.Overflowing;
        if (!exhausted.IsNone && SilentNeighbour.IsNone)
            Propose(_record.View.Without(exhausted));
    }
}
