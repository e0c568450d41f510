using Akka.Actor;

namespace Actors.Broadcast;

/// <summary>The messages that this incarnation has delivered and still keeps, and its listeners.</summary>
/// <param name="run">See <see cref="BroadcastCursor.Run"/>.</param>
internal sealed class DeliveredLog(int kept, long keptBytes, ParticipantId member, long run, DeliveryCounter counter)
{
    private readonly Queue<Delivered> _log = new();
    private readonly List<Listen> _listeners = [];
    private readonly long _countedBefore = run == 0 ? 0 : counter.Value;       // by earlier incarnations
    private long _bytes;

    /// <summary>The position of the latest message. 0 when there is none.</summary>
    public long Last { get; private set; }

    /// <summary>All messages after this position are kept.</summary>
    public long CompleteAfter => Last - _log.Count;

    // With a log, the member's own marker counts the positions before it. A subscriber's gap includes it, so that they count once.
    private long GapEnd => run == 0 && _log.FirstOrDefault() is { Missed: > 0 } marker ? marker.Position : CompleteAfter;

    public void Add(MessageId id, ReadOnlyMemory<byte> payload, long missed = 0)
    {
        var delivered = new Delivered(++Last, id, payload) { Missed = missed, Run = run };
        counter.Value = _countedBefore + Last;
        _log.Enqueue(delivered);
        _bytes += payload.Length;
        while (_log.Count > kept || _bytes > keptBytes)
            _bytes -= _log.Dequeue().Payload.Length;
        _listeners.RemoveAll(request => !request.Listener(delivered));
    }

    /// <summary>No later listener gets the messages up to this position of a log.</summary>
    public void Expire(long position) => counter.Expired = Math.Max(counter.Expired, position);

    /// <summary>The kept messages of <paramref name="origin"/> with a number above <paramref name="sequence"/>.</summary>
    public IEnumerable<Delivered> Of(ParticipantId origin, long sequence) =>
        _log.Where(delivered => delivered.Missed == 0 && delivered.Id.Origin == origin && delivered.Id.Sequence > sequence);

    /// <summary>Continues after <paramref name="position"/>. Drops the kept messages, because there is a gap between them and the next one.</summary>
    public void GoOnAfter(long position)
    {
        _log.Clear();
        _bytes = 0;
        Last = position;
    }

    public void Add(Listen request)
    {
        while (_log.TryPeek(out var oldest) && _countedBefore + oldest.Position <= counter.Expired)
            _bytes -= _log.Dequeue().Payload.Length;
        var after = request.After ?? Last;
        if (request.IsFromCounter)
            after -= _countedBefore;
        var namesOtherRun = request.Run != 0 && request.Run != run;
        var isOfOtherRun = namesOtherRun || after < 0 || after > Last;
        if (isOfOtherRun || after < CompleteAfter)
        {
            if (!request.ReportsGaps)
            {
                request.Refused(CompleteAfter, Last);
                return;
            }

            var missed = isOfOtherRun ? Math.Max(GapEnd, 1) : GapEnd - after;
            after = GapEnd;
            if (!request.Listener(GapUpTo(after, missed)))
                return;
        }

        foreach (var delivered in _log)
        {
            if (delivered.Position > after && !request.Listener(delivered))
                return;
        }

        _listeners.Add(request);
    }

    /// <summary>The marker for one listener that lacks deliveries of this member.</summary>
    public Delivered GapUpTo(long position, long missed) => new(position, new MessageId(member, 0), default) { Missed = missed, Run = run };

    /// <summary>This incarnation ends. If it delivered nothing, its listeners move to <paramref name="next"/>. Otherwise they are refused.</summary>
    public void EndFor(IActorRef next)
    {
        foreach (var request in _listeners)
        {
            if (Last == 0)
                next.Tell(request with { After = 0, Run = 0, IsFromCounter = false });
            else
                request.Refused(0, 0);
        }
    }
}
