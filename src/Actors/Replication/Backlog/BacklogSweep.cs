namespace Actors.Replication.Backlog;

/// <summary>One pass through the state. It gives a mark to the effects and channels that an earlier level has stored without one.</summary>
/// <remarks>Its position is replicated state, so the next leader continues the pass.</remarks>
internal sealed class BacklogSweep(StateSpace space, IBacklogRows rows)
{
    /// <summary>One step looks at so many shard keys or rows, so that other entries need not wait long.</summary>
    private const int PerStep = 200;

    private const byte UnderWay = 0;
    private const byte Ended = 1;

    private static readonly byte[] Key = [StateSpace.BacklogSpace, byte.MaxValue - 1, 0];

    private readonly bool _isNeeded = rows.MayLackMarks;
    private bool _hasEnded;

    public bool IsDue => _isNeeded && IsOpen;

    // The nodes of a roll-out may differ in their class, so only the leader looks at it.
    private bool IsOpen => !_hasEnded && space.LibraryLevel >= GroupLevel.EffectHandlers;

    public void Load() => _hasEnded = space.GetFull(Key) is [Ended];

    /// <summary>Called when rows have come from a backup or from another shard.</summary>
    public void Restart()
    {
        if (space.LibraryLevel < GroupLevel.EffectHandlers)
            return;
        space.Set(Key, null);
        _hasEnded = false;
    }

    public void Continue(ApplyContext context)
    {
        if (!IsOpen)
            return;
        var budget = PerStep;
        var next = rows.Sweep(space.GetFull(Key)?[1..] ?? [], ref budget, context);
        space.Set(Key, next is null ? [Ended] : [UnderWay, .. next]);
        _hasEnded = next is null;
    }
}
