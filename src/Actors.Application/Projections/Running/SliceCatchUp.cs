using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Persistence.Projections;

/// <summary>Keeps the <see cref="CatchUpMark"/> of one slice of a state machine. Other targets answer no queries, and have none.</summary>
internal sealed class SliceCatchUp(ProjectionParts parts, Turn turn)
{
    private readonly MachineTarget? _model = parts.Target as MachineTarget;
    private volatile bool _isUnderWay = parts.Target is MachineTarget && turn.Task is ProjectionState.Clearing;

    /// <summary>True while queries must wait for this slice.</summary>
    public bool IsUnderWay => _isUnderWay;

    /// <summary>Carries the slice's mark over to a new fence.</summary>
    public async Task<SliceFence> MarkAsync(SliceFence fence)
    {
        if (_model is null)
            return fence;
        if (!_isUnderWay)
        {
            // A leader of the last release holds no query back.
            if (await _model.HasCaughtUpAsync(parts.Name, turn.Slice).ConfigureAwait(false) is not { } hasCaughtUp)
                return fence;
            _isUnderWay = !hasCaughtUp;
        }

        return CatchUpMark.AddTo(fence, parts.Settings.Slices, _isUnderWay);
    }

    public SliceFence MarkCaughtUp(SliceFence fence) => CatchUpMark.AddTo(fence, parts.Settings.Slices, isCatchingUp: false);

    /// <summary>Call it when the target has the fence of <see cref="MarkCaughtUp"/>.</summary>
    public void End() => _isUnderWay = false;

    /// <summary>A stale instance may store its mark late. A slice without new events would not notice, and queries would wait.</summary>
    public void Watch(Jobs jobs, Action<Exception> reopen)
    {
        if (_model is null)
            return;
        jobs.Repeat($"check the mark of the projection {parts.Name}", ProjectionControl.Silence, async _ =>
        {
            if (!_isUnderWay && await _model.HasCaughtUpAsync(parts.Name, turn.Slice).ConfigureAwait(false) is false)
                reopen(new OperationFailedException(Outcome.Unavailable, ProjectedState.Fenced.Text));
        });
    }
}
