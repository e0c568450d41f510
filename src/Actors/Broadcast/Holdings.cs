using System.Numerics;

namespace Actors.Broadcast;

/// <summary>A message may be delivered when <paramref name="Needed"/> of the members <paramref name="Among"/> have it.</summary>
internal readonly record struct HolderQuorum(ulong Among, int Needed)
{
    /// <summary>No holders are enough.</summary>
    public static readonly HolderQuorum Never = new(0, 1);

    public static HolderQuorum AllOf(ulong members) => new(members, BitOperations.PopCount(members));

    public bool IsMetBy(ulong members) => BitOperations.PopCount(members & Among) >= Needed;
}

/// <summary>Uniform broadcast: messages that may not be delivered yet, and the members that have them. A set of members has one bit for each rank.</summary>
internal sealed class Holdings
{
    private readonly SortedDictionary<ParticipantId, SortedDictionary<long, Holding>> _open = [];
    private readonly List<Holding> _grown = [];     // those that got their message or more holders since the last check
    private HolderQuorum _quorum;                   // that of the last check

    /// <summary>How often a message has been compared with a quorum.</summary>
    public long Checks { get; private set; }

    /// <summary>True when no message waits.</summary>
    public bool IsEmpty => _open.Count == 0;

    /// <summary>The lowest number of a waiting message of <paramref name="origin"/>. <see cref="long.MaxValue"/> when none waits.</summary>
    public long FirstOf(ParticipantId origin) => _open.TryGetValue(origin, out var open) ? open.First().Key : long.MaxValue;

    /// <summary>True when the message waits, or when its acknowledgements came before it.</summary>
    public bool Has(MessageId id) => _open.TryGetValue(id.Origin, out var open) && open.ContainsKey(id.Sequence);

    /// <summary>When the oldest waiting message, or its first acknowledgement, came.</summary>
    public TimeSpan? Oldest => IsEmpty ? null : _open.Values.Min(open => open.First().Value.Since);

    /// <summary>This member has received the message itself.</summary>
    public void Add(Item item, ulong members, TimeSpan now)
    {
        var holding = Of(item.Id, now);
        holding.Item = item;
        Grow(holding, members);
    }

    /// <summary><paramref name="members"/> have the message. This member may not have received it yet.</summary>
    public void Add(MessageId id, ulong members, TimeSpan now) => Grow(Of(id, now), members);

    /// <summary><paramref name="members"/> have all messages that wait here.</summary>
    public void AddToItems(ulong members)
    {
        foreach (var holding in _open.Values.SelectMany(open => open.Values).Where(holding => holding.Item is not null))
            Grow(holding, members);
    }

    /// <summary>Forgets which messages <paramref name="members"/> have.</summary>
    public void Drop(ulong members)
    {
        foreach (var holding in _open.Values.SelectMany(open => open.Values))
            holding.Members &= ~members;
    }

    /// <summary><paramref name="members"/> have all messages of <paramref name="origin"/> up to <paramref name="upTo"/>.</summary>
    public void AddUpTo(ParticipantId origin, long upTo, ulong members)
    {
        if (!_open.TryGetValue(origin, out var open))
            return;
        foreach (var (sequence, holding) in open)
        {
            if (sequence > upTo)
                return;
            if ((members & ~holding.Members) != 0)
                Grow(holding, members);
        }
    }

    /// <summary>Removes and returns, in order, the received messages of which enough members have a copy.</summary>
    /// <remarks>
    /// Each acknowledgement leads to a call. So only messages with new holders are checked, unless the quorum has changed. Otherwise a
    /// member would get slower with each message that waits.
    /// </remarks>
    public List<Item> TakeReady(HolderQuorum quorum)
    {
        var ready = new List<Item>();
        foreach (var holding in quorum == _quorum ? _grown : [.. _open.Values.SelectMany(open => open.Values)])
        {
            Checks++;
            holding.HasGrown = false;
            if (holding.Item is { } item && quorum.IsMetBy(holding.Members))
            {
                ready.Add(item);
                Remove(item.Id);
            }
        }

        _quorum = quorum;
        _grown.Clear();
        ready.Sort(static (a, b) =>
            a.Id.Origin == b.Id.Origin ? a.Id.Sequence.CompareTo(b.Id.Sequence) : a.Id.Origin.CompareTo(b.Id.Origin));
        return ready;
    }

    /// <summary>Removes everything of <paramref name="origin"/> up to <paramref name="upTo"/>. Returns the messages that this member has received.</summary>
    public List<Item> TakeUpTo(ParticipantId origin, long upTo)
    {
        if (!_open.TryGetValue(origin, out var open))
            return [];
        var taken = open.TakeWhile(pair => pair.Key <= upTo).Select(pair => (pair.Key, pair.Value.Item)).ToList();
        foreach (var (sequence, _) in taken)
            Remove(new MessageId(origin, sequence));
        return [.. taken.Select(pair => pair.Item).OfType<Item>()];
    }

    private void Grow(Holding holding, ulong members)
    {
        holding.Members |= members;
        if (holding.HasGrown || holding.Item is null)
            return;
        holding.HasGrown = true;
        _grown.Add(holding);
    }

    private Holding Of(MessageId id, TimeSpan now)
    {
        if (!_open.TryGetValue(id.Origin, out var open))
            _open.Add(id.Origin, open = []);
        if (!open.TryGetValue(id.Sequence, out var holding))
            open.Add(id.Sequence, holding = new Holding(now));
        return holding;
    }

    /// <summary>The message does not wait any more.</summary>
    public void Remove(MessageId id)
    {
        if (!_open.TryGetValue(id.Origin, out var open))
            return;
        if (open.Remove(id.Sequence, out var holding))
            holding.Item = null;        // it may still be among the grown ones
        if (open.Count == 0)
            _open.Remove(id.Origin);
    }

    private sealed class Holding(TimeSpan since)
    {
        public TimeSpan Since { get; } = since;

        public Item? Item { get; set; }

        public ulong Members { get; set; }

        public bool HasGrown { get; set; }
    }
}
