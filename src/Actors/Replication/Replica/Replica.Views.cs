using Actors.Membership;

namespace Actors.Replication;

/// <summary>Finds the views in the log. Those of earlier modes do not count, and the change entry stands for the first view.</summary>
internal abstract partial class Replica
{
    /// <summary>The stored state has <paramref name="view"/> as committed at <paramref name="index"/>.</summary>
    protected abstract void OnRecovered(View view, long index);

    /// <summary>The log has a view entry at <paramref name="index"/>. It was appended now or in an earlier run.</summary>
    protected abstract void OnViewEntry(long index, View view);

    protected ViewRecord CheckedView(LogEntry entry) => Noted(ViewRecord.Decode(entry.Payload));

    private ViewRecord Noted(ViewRecord view)
    {
        if (view.Losses.Count > 0)
            _losses = view.Losses;
        if (view.Rule == _settings.Commit)
            return view;
        var mismatch = $"group '{_settings.Id}' was founded with commit = {view.Rule}, "
            + $"this node is configured with commit = {_settings.Commit}; use the founding value";
        throw new InvariantViolation(mismatch.ToLowerInvariant());
    }

    private void RecoverViews()
    {
        if (_applier.View is { } view && (Changed is null || IsOfThisMode(view, Changed.At)))
            OnRecovered(Noted(view).View, _applier.ViewIndex);
        else if (_applier.Position >= Changed?.At)
            OnRecovered(NotedFirstView(), Changed!.At.Index);
        if (_applier.IsClosed)
            CloseAt(_applier.Position);
    }

    private bool IsOfThisMode(ViewRecord view, LogPosition change)
    {
        if (_applier.Position <= change)
            return false;

        // An operator may have accepted a loss on a replica with a log that ended before the change entry.
        var followsLaterLoss = view.Losses is [.., var loss] && loss.At > change;
        return _applier.ViewIndex > change.Index || followsLaterLoss;
    }

    private void NoteViews(LogEntry entry)
    {
        if (entry.Kind is EntryKind.View && entry.Epoch >= ModeSince)
            OnViewEntry(entry.Index, CheckedView(entry).View);
        else if (entry.ClosesLog && entry.Position == Changed?.At)
            OnRecovered(NotedFirstView(), entry.Index);
        else if (entry.ClosesLog)
            CloseAt(entry.Position);
    }

    private View NotedFirstView()
    {
        if (_settings.Authority is ViewAuthority.Self)
            _losses = Changed!.First.Losses;
        return Changed!.First.View;
    }
}
