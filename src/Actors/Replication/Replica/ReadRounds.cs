namespace Actors.Replication;

/// <summary>Linearizable reads that wait until a message that was sent after they arrived has confirmed the primary's epoch.</summary>
/// <remarks>One round serves every read that arrived before it began. Reads that arrive meanwhile share the next round. See Ongaro, dissertation 2014, section 6.4.</remarks>
internal sealed class ReadRounds
{
    private readonly Queue<(long After, string ReplyTo, Request Request)> _waiting = new();

    /// <summary>The number of reads waiting.</summary>
    public int Count => _waiting.Count;

    /// <summary>True when a read has arrived and no message was sent since.</summary>
    public bool IsDue { get; private set; }

    /// <summary>The last message number before the present round.</summary>
    public long Round { get; private set; } = -1;

    /// <summary>Adds a read that arrived when <paramref name="lastNumber"/> was the newest message number. Only an answer to a later message confirms it.</summary>
    public void Add(long lastNumber, string replyTo, Request request)
    {
        _waiting.Enqueue((lastNumber, replyTo, request));
        IsDue = true;
    }

    /// <summary>Makes a round due without a read.</summary>
    public void Demand() => IsDue = true;

    /// <summary>True when the next round may begin. A quorum has answered message <paramref name="answered"/>.</summary>
    public bool MayBegin(long answered) => IsDue && answered > Round;

    /// <summary>Begins the next round. Every message after <paramref name="lastNumber"/> belongs to it.</summary>
    public void Begin(long lastNumber) => (IsDue, Round) = (false, lastNumber);

    /// <summary>Takes the next read that is confirmed. A quorum has answered message <paramref name="answered"/>.</summary>
    public bool TryTake(long answered, out string replyTo, out Request request)
    {
        if (_waiting.TryPeek(out var first) && first.After < answered)
        {
            (_, replyTo, request) = _waiting.Dequeue();
            return true;
        }

        (replyTo, request) = ("", default);
        return false;
    }

    /// <summary>Takes all reads that are confirmed, as <see cref="TryTake"/> does, and answers each with <paramref name="read"/>. Returns the replies by client.</summary>
    public IReadOnlyDictionary<string, List<Reply>> Answer(long answered, Func<Request, Reply> read)
    {
        var replies = new Dictionary<string, List<Reply>>();
        while (TryTake(answered, out var client, out var request))
        {
            if (!replies.TryGetValue(client, out var items))
                replies.Add(client, items = []);
            items.Add(read(request));
        }

        return replies;
    }

    /// <summary>Drops all reads and returns the clients that waited.</summary>
    public IEnumerable<string> Clear()
    {
        var waited = _waiting.Select(w => w.ReplyTo).ToList();
        _waiting.Clear();
        IsDue = false;
        return waited;
    }
}
