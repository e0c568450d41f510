namespace Actors.Broadcast;

/// <summary>The messages of one run of a sender: the open instances, the delivered messages that others may lack, and the claims of all members.</summary>
internal sealed class BrachaStream(ParticipantId origin, ByzantineQuorums quorums, int ownRank)
{
    /// <summary>How many instances may be open after the last delivered message.</summary>
    public const int Depth = 256;

    private readonly Dictionary<long, BrachaInstance> _open = [];
    private readonly Dictionary<long, (Item Item, BodyHash Hash)> _kept = [];
    private readonly long[] _deliveredBy = new long[quorums.Members], _forgottenBy = new long[quorums.Members];
    private long _heardOf;                  // the highest number that any member has named
    private TimeSpan? _doubtedSince;        // since when too few members say that the next message is forgotten

    public ParticipantId Origin => origin;

    /// <summary>All messages up to this number are delivered or skipped.</summary>
    public long Delivered { get => _deliveredBy[ownRank]; private set => _deliveredBy[ownRank] = value; }

    /// <summary>No message up to this number is kept.</summary>
    public long Forgotten { get; private set; }

    /// <summary>Bytes of the bodies that are not delivered yet.</summary>
    public long OpenBytes { get; private set; }

    /// <summary>Bytes of the delivered messages that are kept.</summary>
    public long KeptBytes { get; private set; }

    /// <summary>When to ask for the next message.</summary>
    public RepairSchedule Repair { get; } = new();

    /// <summary>This member has asked for bodies up to this number.</summary>
    public long Pulled { get; set; }

    public int OpenInstances => _open.Count;

    /// <summary>The instance of the next message. Null when no member has voted on it.</summary>
    public BrachaInstance? Next => _open.GetValueOrDefault(Delivered + 1);

    /// <summary>The last message that this member has delivered, and the last one that it has voted on.</summary>
    public Extent Extent => new(origin, Delivered, _open.Where(open => open.Value.HasVoteOf(ownRank)).Select(open => open.Key).Append(Delivered).Max());

    /// <summary>True when some member, perhaps a liar, has named a message that is not delivered here.</summary>
    public bool Waits => _heardOf > Delivered;

    /// <summary>True when a correct member has delivered more.</summary>
    public bool IsBehind => Waits && ReachedBy(_deliveredBy, quorums.OneCorrect) > Delivered;

    /// <summary>The numbers of the decided messages that still lack their bodies.</summary>
    public List<long> LackingBodies => [.. _open.Where(open => open.Value.LacksBody).Select(open => open.Key).Order()];

    /// <summary>Finds or opens an instance. Null when the message is delivered, or too far ahead.</summary>
    public BrachaInstance? Instance(long sequence)
    {
        _heardOf = Math.Max(_heardOf, sequence);
        if (sequence <= Delivered || sequence > Delivered + Depth)
            return null;
        if (!_open.TryGetValue(sequence, out var instance))
            _open.Add(sequence, instance = new BrachaInstance(quorums));
        return instance;
    }

    /// <summary>Stores the body of an open instance. It copies the bytes, so that a short body does not hold a long frame in memory.</summary>
    public void Hold(Item item, BodyHash hash)
    {
        var instance = _open[item.Id.Sequence];
        OpenBytes += Frames.SizeOf(item.Payload) - BytesOf(instance);
        instance.Body = (new Item(item.Id, [], item.Payload.ToArray()), hash);
    }

    public Item? BodyOf(long sequence) => _kept.TryGetValue(sequence, out var kept) ? kept.Item : _open.GetValueOrDefault(sequence)?.Body?.Item;

    /// <summary>This member's votes on the messages after a number. A delivered message needs no more echoes.</summary>
    public (List<BodyVote> Echoes, List<BodyVote> Readies) VotesAfter(long after)
    {
        var (echoes, readies) = (new List<BodyVote>(), new List<BodyVote>());
        for (var sequence = after + 1; sequence <= Math.Min(after + Depth, Math.Max(_heardOf, Delivered)); sequence++)
        {
            var instance = _open.GetValueOrDefault(sequence);
            if (instance?.Echoed is { } echoed)
                echoes.Add(new BodyVote(new MessageId(origin, sequence), echoed));
            if ((_kept.TryGetValue(sequence, out var kept) ? kept.Hash : instance?.Readied) is { } readied)
                readies.Add(new BodyVote(new MessageId(origin, sequence), readied));
        }

        return (echoes, readies);
    }

    /// <summary>Takes the next message for delivery. It must be deliverable.</summary>
    public Item TakeNext()
    {
        var body = Next!.Body!.Value;
        Close(++Delivered);
        _kept.Add(Delivered, body);
        KeptBytes += Frames.SizeOf(body.Item.Payload);
        _doubtedSince = null;
        Repair.Reset();
        return body.Item;
    }

    /// <summary>Notes what another member says that it has.</summary>
    public void Claim(int rank, Extent extent, long forgotten)
    {
        _deliveredBy[rank] = Math.Max(_deliveredBy[rank], extent.UpTo);
        _forgottenBy[rank] = Math.Max(_forgottenBy[rank], forgotten);
        _heardOf = Math.Max(_heardOf, extent.Top);
        Forget(quorums.Members, long.MaxValue);
    }

    /// <summary>Another member has restarted, so its claims are void.</summary>
    public void DropClaims(int rank) => (_deliveredBy[rank], _forgottenBy[rank]) = (0, 0);

    /// <summary>Forgets the oldest messages that so many <paramref name="members"/> have delivered, until <paramref name="bytes"/> are freed.</summary>
    /// <returns>The freed bytes.</returns>
    public long Forget(int members, long bytes)
    {
        var (before, upTo) = (KeptBytes, KeptBytes == 0 ? 0 : Math.Min(Delivered, ReachedBy(_deliveredBy, members)));
        while (Forgotten < upTo && before - KeptBytes < bytes && _kept.Remove(++Forgotten, out var kept))
            KeptBytes -= Frames.SizeOf(kept.Item.Payload);
        return before - KeptBytes;
    }

    /// <summary>Skips the messages that this member cannot get any more, and returns how many they are.</summary>
    /// <remarks>
    /// The claim of f + 1 members that they have forgotten a message is believed at once. Fewer members may be liars. They may also be correct, and then the
    /// other correct members are too few to prove the message. So their claim is believed after <paramref name="patience"/>, if the message surely exists.
    /// </remarks>
    public long SkipForgotten(TimeSpan now, TimeSpan patience)
    {
        var upTo = ReachedBy(_forgottenBy, quorums.OneCorrect);
        var doubted = Math.Min(_forgottenBy.Max(), ReachedBy(_deliveredBy, quorums.OneCorrect));
        _doubtedSince = doubted > Delivered ? _doubtedSince ?? now : null;
        if (now - _doubtedSince >= patience)
            upTo = Math.Max(upTo, doubted);
        if (upTo <= Delivered)
            return 0;
        var missed = upTo - Delivered;
        foreach (var sequence in _open.Keys.Where(sequence => sequence <= upTo).ToList())
            Close(sequence);
        _kept.Clear();
        (Delivered, Forgotten, KeptBytes) = (upTo, upTo, 0);
        Repair.Reset();
        return missed;
    }

    /// <summary>The highest number that so many <paramref name="members"/> have reached.</summary>
    private static long ReachedBy(long[] claims, int members)
    {
        Span<long> sorted = stackalloc long[claims.Length];
        claims.CopyTo(sorted);
        sorted.Sort();
        return sorted[^members];
    }

    private static int BytesOf(BrachaInstance instance) => instance.Body is { } body ? Frames.SizeOf(body.Item.Payload) : 0;

    private void Close(long sequence)
    {
        if (_open.Remove(sequence, out var instance))
            OpenBytes -= BytesOf(instance);
    }
}
