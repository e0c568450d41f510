using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>One member's place in the tree of one origin, and the messages of that origin that the member keeps.</summary>
/// <remarks>A member takes messages only in their order. So one number says which messages a member has.</remarks>
internal sealed class BroadcastTree(ParticipantId origin)
{
    /// <summary>How many hops another parent must save to be worth the change.</summary>
    private const int WorthwhileHops = 2;

    private readonly Dictionary<long, Item> _kept = [];
    private readonly Dictionary<NodeId, (long UpTo, byte Depth)> _has = [];
    private readonly HashSet<NodeId> _late = [];        // former parents that were too slow, however short their paths are
    private readonly RepairSchedule _graft = new();
    private long _awaited;      // the delay of this announced message is being timed

    public ParticipantId Origin => origin;

    /// <summary>All messages up to this number are delivered or skipped.</summary>
    public long UpTo { get; private set; }

    public MessageId Last => new(origin, UpTo);

    /// <summary>No message up to this number is kept.</summary>
    public long Forgotten => UpTo - _kept.Count;

    /// <summary>The messages up to this number have been passed on.</summary>
    public long Pushed { get; set; }

    /// <summary>The neighbor that pushes the messages to this member. The origin is its own parent.</summary>
    public NodeId? Parent { get; set; }

    /// <summary>The number of links from the origin to this member. The highest value without a parent.</summary>
    public byte Depth => Parent is not { } parent ? byte.MaxValue : _has.TryGetValue(parent, out var has) ? byte.CreateSaturating(has.Depth + 1) : (byte)0;

    /// <summary>The neighbors that get only announcements. All others get the messages.</summary>
    public HashSet<NodeId> Lazy { get; } = [];

    /// <summary>True when a neighbor has a message that this member lacks.</summary>
    public bool IsBehind => _has.Values.Any(has => has.UpTo > UpTo);

    /// <summary>The number up to which a neighbor is known to have the messages.</summary>
    public long Has(NodeId neighbor) => _has.GetValueOrDefault(neighbor).UpTo;

    public void Note(NodeId neighbor, long has, byte depth) => _has[neighbor] = (Math.Max(Has(neighbor), has), depth);

    /// <summary>True when a neighbor is so much nearer to the origin that it should replace the parent. Without this, each repair would make the tree deeper.</summary>
    public bool IsShortcut(NodeId neighbor) => _has[neighbor].Depth + 1 + WorthwhileHops <= Depth && neighbor != Parent && !_late.Contains(neighbor);

    public Item Append(ReadOnlyMemory<byte> payload)
    {
        UpTo++;
        return _kept[UpTo] = new Item(Last, [], payload);
    }

    public void Forget(long sequence) => _kept.Remove(sequence);

    public void SkipTo(long sequence)
    {
        _kept.Clear();
        UpTo = sequence;
    }

    public IEnumerable<Item> KeptAfter(long after)
    {
        for (var sequence = Math.Max(after, Forgotten) + 1; sequence <= UpTo; sequence++)
            yield return _kept[sequence];
    }

    public void RemoveNeighbor(NodeId neighbor)
    {
        _has.Remove(neighbor);
        _late.Remove(neighbor);
        Lazy.Remove(neighbor);
        if (Parent == neighbor)
            Parent = null;
    }

    /// <summary>The neighbor to ask, when an announced message is overdue. Null while the message may still come. Call it only while <see cref="IsBehind"/>.</summary>
    public NodeId? DueGraft(TimeSpan now, BroadcastSettings settings, Random random)
    {
        if (UpTo >= _awaited)
        {
            _awaited = _has.Values.Max(has => has.UpTo);
            _graft.Reset();
        }

        if (!_graft.IsDue(now, settings))
            return null;
        if (_graft.Requests == 1 && Parent is { } parent && Has(parent) > UpTo)
            return parent;      // one lost message is no reason to change the tree
        var ahead = _has.Keys.Where(neighbor => Has(neighbor) > UpTo).ToList();
        if (Parent is { } late)
            _late.Add(late);
        return _graft.Requests == 1 ? ahead.MinBy(neighbor => _has[neighbor].Depth) : ahead[random.Next(ahead.Count)];
    }
}
