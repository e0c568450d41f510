namespace Actors.Replication.Chain;

/// <summary>Reads on their way down a chain. One batch is on its way at a time, and reads that arrive meanwhile share the next batch.</summary>
/// <param name="lastNumber">It differs between the runs of a head, because an answer may outlive its run.</param>
internal sealed class ReadBatches(long lastNumber = 0)
{
    private readonly Queue<(string ReplyTo, Request Request)> _waiting = new();      // at the head: reads that are not on their way yet
    private readonly Queue<(long Floor, PassReads Reads)> _held = new();             // at the tail: batches, each with the index that must be committed first
    private readonly HashSet<(string ReplyTo, long Sequence)> _open = [];            // at the head: the reads that wait or are on their way
    private List<CallerRead> _out = [];
    private TimeSpan _leftAt;
    private bool _isDemanded;

    /// <summary>The number of reads that wait at the head.</summary>
    public int Count => _waiting.Count;

    /// <summary>The number of the last batch that left the head.</summary>
    public long Number { get; private set; } = lastNumber;

    /// <summary>True while the last batch is on its way.</summary>
    public bool IsOut { get; private set; }

    private bool IsDue => _isDemanded || _waiting.Count > 0;

    /// <summary>Adds a read, unless it is a copy of an open one. The copies of slow reads would keep the tail busy.</summary>
    public void Add(string replyTo, Request request)
    {
        if (_open.Add((replyTo, request.Sequence)))
            _waiting.Enqueue((replyTo, request));
    }

    /// <summary>Lets the next batch leave even without a read.</summary>
    public void Demand() => _isDemanded = true;

    /// <summary>Takes the next batch, of at most <paramref name="maxBytes"/>. Null when none is due, or one is on its way.</summary>
    public IReadOnlyList<CallerRead>? TakeNext(TimeSpan now, int maxBytes)
    {
        if (IsOut || !IsDue)
            return null;
        _isDemanded = false;
        var items = new List<CallerRead>();
        for (var bytes = 0; _waiting.TryPeek(out var next) && (items.Count == 0 || bytes + next.Request.Payload.Length + 64 <= maxBytes);)
        {
            bytes += next.Request.Payload.Length + 64;
            items.Add(new CallerRead(next.ReplyTo, next.Request.Sequence, next.Request.Payload) { Timeout = next.Request.ReadTimeout });
            _waiting.Dequeue();
        }

        (IsOut, _leftAt, _out) = (true, now, items);
        Number++;
        return items;
    }

    /// <summary>Notes that batch <paramref name="number"/> is answered. True when the next one may leave.</summary>
    public bool End(long number)
    {
        if (number != Number)
            return false;
        IsOut = false;
        _out.ForEach(read => _open.Remove((read.ReplyTo, read.Sequence)));
        _out = [];
        return IsDue;
    }

    /// <summary>True when the batch has been on its way for so long that it must be lost.</summary>
    public bool IsLost(TimeSpan now, TimeSpan limit) => IsOut && now - _leftAt >= limit;

    /// <summary>At the tail: holds a batch until everything up to <paramref name="floor"/> is committed.</summary>
    public void Hold(long floor, PassReads reads) => _held.Enqueue((floor, reads));

    public bool TryTakeHeld(long commit, out PassReads reads)
    {
        if (_held.TryPeek(out var held) && held.Floor <= commit)
        {
            reads = _held.Dequeue().Reads;
            return true;
        }

        reads = null!;
        return false;
    }

    /// <summary>Drops all reads, and returns the clients that waited at the head.</summary>
    public IReadOnlyList<string> Clear()
    {
        List<string> clients = [.. _waiting.Select(read => read.ReplyTo).Distinct()];
        _waiting.Clear();
        _open.Clear();
        _held.Clear();
        IsOut = _isDemanded = false;
        return clients;
    }
}
