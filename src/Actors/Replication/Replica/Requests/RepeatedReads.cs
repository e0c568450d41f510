namespace Actors.Replication;

/// <summary>Drops the copies of reads while queries keep the replica busy.</summary>
/// <remarks>
/// A client repeats a read that has no answer yet. If the replica answered each copy, it would fall further behind with each round, and
/// the group's writes would wait behind the copies. A dropped copy is a lost message to the client, which asks again.
/// </remarks>
internal sealed class RepeatedReads
{
    /// <summary>The copies that were sent during the queries are the next messages, so this time is enough to drop them.</summary>
    private static readonly TimeSpan LongestBusy = TimeSpan.FromMilliseconds(100);

    /// <summary>One copy passes in this time, because its read may have been lost.</summary>
    private static readonly TimeSpan PassInterval = TimeSpan.FromMilliseconds(250);

    private const int MaxClients = 10_000;

    private readonly Dictionary<string, long> _lastRead = [];       // each client numbers its reads in ascending order
    private TimeSpan _busyUntil;
    private TimeSpan _passAt;

    /// <summary>Notes the time of a query. The replica stays busy while queries take more than half of its time.</summary>
    public void Queried(TimeSpan start, TimeSpan end)
    {
        var until = (_busyUntil > start ? _busyUntil : start) + 2 * (end - start);
        _busyUntil = until < end + LongestBusy ? until : end + LongestBusy;
    }

    /// <summary>The message without copies that are to be dropped. Null when nothing is left of it.</summary>
    public Requests? Filter(Requests m, TimeSpan now)
    {
        var seen = _lastRead.GetValueOrDefault(m.ReplyTo, long.MinValue);
        var (last, hasCopies) = (seen, false);
        for (var i = 0; i < m.Items.Count; i++)
        {
            if (IsRead(m.Items[i]))
                (last, hasCopies) = (Math.Max(last, m.Items[i].Sequence), hasCopies || m.Items[i].Sequence <= seen);
        }

        if (_lastRead.Count >= MaxClients)
            _lastRead.Clear();
        if (last > seen)
            _lastRead[m.ReplyTo] = last;
        if (!hasCopies || now >= _busyUntil)
            return m;
        long? oldest = now >= _passAt ? m.Items.Where(IsRead).Min(read => read.Sequence) : null;
        if (oldest is not null)
            _passAt = now + PassInterval;
        Request[] rest = [.. m.Items.Where(request => !IsRead(request) || request.Sequence > seen || request.Sequence == oldest)];
        return rest.Length == 0 ? null : m with { Items = rest, Traces = [] };
    }

    private static bool IsRead(Request request) => request.Kind is RequestKind.Read or RequestKind.StaleRead or RequestKind.BarrierRead;
}
