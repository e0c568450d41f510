using Actors.Storage;

namespace Actors.Replication.Directed;

/// <summary>An exhausted replica leaves the view. It cannot wait as a learner, because a view has only one.</summary>
internal abstract partial class DirectedReplica
{
    /// <summary>It still tries now and then, because the entries that it lacks may be deletions.</summary>
    private static readonly TimeSpan ExhaustedPause = TimeSpan.FromMinutes(1);

    private bool WaitsForSpace =>
        _store.Space is SpaceLevel.Exhausted && _record is { IsBelowMin: false } && Now - _enteredAt < ExhaustedPause;

    protected override bool CanDoWithout(Progress follower) => !_record!.View.IsMember(follower.Id) && !_record.IsBelowMin;

    private void GoOnWithoutExhausted()
    {
        var learner = _record!.View.Learners is [var id] ? ProgressOf(id) : null;
        var getsNoFurther = learner is not null && (learner.IsSpared || (StaysOut(learner) && learner.Match >= _commit));
        var exhausted = getsNoFurther ? learner!.Id : _space.Overflowing;
        if (!exhausted.IsNone && SilentNeighbour.IsNone)
            Propose(_record.View.Without(exhausted));
    }
}
