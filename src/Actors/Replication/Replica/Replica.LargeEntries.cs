using Actors.Membership;

namespace Actors.Replication;

/// <summary>Sends and takes an entry that is too large for one message.</summary>
/// <remarks>The protocols see each part as a heartbeat, and then one message with the whole entry. So parts decide nothing.</remarks>
internal abstract partial class Replica
{
    /// <summary>Null when this replica sends no entries to <paramref name="id"/>.</summary>
    protected virtual Progress? ProgressOf(MemberId id) => _followers.Find(id);

    private bool SendParts(Progress progress)
    {
        var sent = false;
        while (progress.Outgoing?.TakeNext(_number + 1, Now) is { } part)
        {
            LogEntry[] whole = [progress.Outgoing.Entry];
            Send(progress.Id.Node, NewAppend(progress, []) with { Part = part, Traces = _traces.Of(whole), Callers = CallersOf(whole) });
            progress.AwaitAnswer(Now);
            sent = true;
        }

        return sent;
    }

    private void OnPartsHeld(PartsHeld m)
    {
        var answersEarlierRun = m.Number > _number;
        if (answersEarlierRun || ProgressOf(m.From) is not { } progress)
            return;
        progress.Acknowledged(m, Now);
        if (MaySend)
            Ship(progress, greet: false);
    }

    private void OnPart(Append m, EntryPart part)
    {
        Dispatch(m with { Part = null, Traces = [], Callers = [] });
        var isFromSource = m.Epoch == Epoch && m.To == Id && m.From.Node == Source;
        if (_store.IsEnding || !isFromSource || _upstream.Matched < m.Previous.Index)
            return;
        var index = m.Previous.Index + 1;
        if (_upstream.Matched < index && _upstream.Incoming.Add(part) is { } entry)
            Dispatch(m with { Part = null, Entries = [entry] });
        var isWhole = _upstream.Matched >= index;
        var bitmap = isWhole ? [] : _upstream.Incoming.Bitmap();
        Send(m.From.Node, new PartsHeld(_settings.Id, Epoch, Id, m.Number, index, isWhole, bitmap));
    }
}
