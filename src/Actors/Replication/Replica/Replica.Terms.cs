using Actors.Membership;

namespace Actors.Replication;

/// <summary>The leader keeps the group's terms as its settings have them. It raises the group's level when all replicas know a higher one.</summary>
internal abstract partial class Replica
{
    private readonly GroupTerms _wanted;
    private readonly KnownLevels _baseLevels;
    private long _termsAt;      // the index of the last terms entry that this replica has appended or found as the leader

    public bool HasPendingTerms => _termsAt > _applier.Position.Index;

    public bool LacksTerms => _lookAhead is { LacksTerms: true };

    /// <summary>The highest levels that are known to this replica and to every replica that takes entries through it.</summary>
    protected virtual KnownLevels LevelKnown => KeepsLevels
        ? new(_applier.Level, _applier.MachineLevel, RunsOnce: _applier.OnceFrom > 0)
        : new(_environment.LevelKnown, _wanted.MachineLevel, _lookAhead is not null);

    /// <summary>True for a new group, and for one that an earlier release has left.</summary>
    protected bool IsBelowBaseLevels => _applier.Level < _baseLevels.Group || _applier.MachineLevel < _baseLevels.Machine;

    private bool MayRiseFurther => _applier.Level < _environment.LevelKnown || _applier.MachineLevel < _wanted.MachineLevel;

    /// <summary>The release may still be refused, and a higher level would prevent its rollback. A new group has no earlier one.</summary>
    private bool KeepsLevels => _environment.Gate is { IsOpen: false } && _applier.Level > GroupLevel.First;

    private Execution Execution
    {
        get
        {
            if (_applier.OnceFrom == 0)
                return _lookAhead is null ? Execution.Everywhere : Execution.AwaitsSwitch;
            return _log.DurableBase < _applier.OnceFrom ? Execution.Switching : Execution.Once;
        }
    }

    /// <summary>The epoch of a loss that the state machine has not heard of. The directory records it, not the log.</summary>
    private long? UntoldLoss =>
        _losses is [.., var loss] && _settings.Authority is ViewAuthority.Directory
            && _applier is { IsLossAware: true, Level: >= GroupLevel.DirectedLosses } && loss.At.Epoch.Value > _applier.Terms!.LostAt
            ? loss.At.Epoch.Value
            : null;

    /// <summary>Appends new terms if this replica leads and they are due. Called at each heartbeat and before the first commands.</summary>
    protected abstract void UpdateGroupTerms();

    /// <param name="view">Null while the members change.</param>
    protected void UpdateGroupTerms(View? view, IEnumerable<Progress> followers)
    {
        var wanted = _wanted with { LostAt = UntoldLoss ?? _applier.Terms?.LostAt ?? 0, OnceFrom = _applier.OnceFrom };
        var awaitsSwitch = Execution is Execution.AwaitsSwitch;
        var isSettled = _applier.Terms == wanted && !awaitsSwitch;
        if (isSettled || HasPendingTerms || IsClosed)
            return;
        var known = view is null ? KnownLevels.First : LevelOfAll(view, followers);

        // First terms without the switch let the class run on every replica. Only a node that has not opted in may cause that.
        if (awaitsSwitch && _applier.Terms is null && known.Group == GroupLevel.First)
            return;
        var terms = wanted with
        {
            Level = Math.Max(_applier.Level, Math.Max(known.Group, _baseLevels.Group)),
            MachineLevel = Math.Max(_applier.MachineLevel, Math.Max(known.Machine, _baseLevels.Machine)),
        };
        if (awaitsSwitch && known is { RunsOnce: true, Group: >= GroupLevel.RunOnce })
            terms = terms with { OnceFrom = _log.Last.Index + 1 };
        if (terms.Level == GroupLevel.First || terms == _applier.Terms)
            return;

        // The terms of an earlier leader may have higher levels than the applied ones, and a level must never fall.
        _termsAt = UnappliedTermsAt()
            ?? _log.Append(Epoch, _logTime.Now, new EntryDraft(EntryKind.Terms, default, 0, 0, default, terms.Encode())).Index;
        PumpSoon();
    }

    private long? UnappliedTermsAt()
    {
        for (var index = _log.Last.Index; index > _applier.Position.Index; index--)
        {
            if (_log.Read(index).Kind is EntryKind.Terms)
                return index;
        }

        return null;
    }

    // Nothing is known while a node is missing, because that node may come back with the last release.
    private KnownLevels LevelOfAll(View view, IEnumerable<Progress> followers)
    {
        var present = view.Members.Concat(view.Learners).Select(m => m.Node).ToHashSet();
        return view.Nodes.All(present.Contains) ? followers.Select(f => f.LevelKnown).Aggregate(LevelKnown, KnownLevels.Common) : KnownLevels.First;
    }
}
