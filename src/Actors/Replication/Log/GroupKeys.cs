using System.Buffers.Binary;
using System.Text;
using Actors.Membership;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>The keys of a group in the node's store. Every key begins with the length and the name of the group.</summary>
/// <remarks>
/// Released versions have written these keys and their values. Before you change one, see Stored records in
/// <c>src/Actors/Storage/README.md</c>.
/// A group in memory marks its keys as volatile (<see cref="VolatileStore"/>), except for its promise and its past, which must outlive the process.
/// </remarks>
internal sealed class GroupKeys
{
    private readonly byte[] _prefix;

    public GroupKeys(GroupId group, bool isVolatile = false)
    {
        var name = Encoding.ASCII.GetBytes(group.Value);
        _prefix = [(byte)name.Length, .. name];
        Promise = Key("promise"u8);
        Past = Key("past"u8);
        if (isVolatile)
            _prefix[0] |= VolatileStore.Mark;
        Membership = Key("membership"u8);
        Base = Key("base"u8);
        Genesis = Key("genesis"u8);
        Record = Key("record"u8);
        Losses = Key("losses"u8);
        Mode = Key("mode"u8);
        Erasure = Key("erasure"u8);
    }

    /// <summary>Meta: epoch and vote.</summary>
    public byte[] Promise { get; }

    /// <summary>Meta: the member id, and the highest index that was known to be committed.</summary>
    public byte[] Membership { get; }

    /// <summary>Meta: the last index of a lossy group's log, for the case that the group must be founded anew.</summary>
    public byte[] Past { get; }

    /// <summary>The first key of the group. <see cref="Promise"/> and <see cref="Past"/> of a group in memory are outside this range.</summary>
    public byte[] Begin => _prefix;

    /// <summary>The end of the group's keys (exclusive).</summary>
    public byte[] End => [.. _prefix.AsSpan(0, _prefix.Length - 1), (byte)(_prefix[^1] + 1)];

    /// <summary>The durable records of all groups in the table Meta.</summary>
    public static IEnumerable<(GroupId Group, byte[] Key, byte[] Value)> RecordsIn(IStore store)
    {
        foreach (var (key, value) in store.Scan(Table.Meta, [1], [VolatileStore.Mark]))
        {
            if (key.Length > key[0] && GroupId.Parse(Encoding.ASCII.GetString(key, 1, key[0])) is { } group)
                yield return (group, key, value);
        }
    }

    /// <summary>Log: the entry at <paramref name="index"/>. The number is big-endian, so that keys have the order of the entries.</summary>
    public byte[] Entry(long index)
    {
        var key = new byte[_prefix.Length + 8];
        _prefix.CopyTo(key, 0);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(_prefix.Length), index);
        return key;
    }

    /// <summary>Meta: the position where the log begins, and the generation of the state that belongs to it.</summary>
    public byte[] Base { get; }

    /// <summary>Meta: the group's first entry. The log itself may have been cut since.</summary>
    public byte[] Genesis { get; }

    /// <summary>Meta: the latest view, if an authority outside the group decides on views.</summary>
    public byte[] Record { get; }

    /// <summary>Meta: the accepted losses that other replicas have reported.</summary>
    public byte[] Losses { get; }

    /// <summary>Meta: the group's last change of mode.</summary>
    public byte[] Mode { get; }

    /// <summary>Meta: see <see cref="ErasureRecord"/>.</summary>
    public byte[] Erasure { get; }

    /// <summary>Log: an entry that this replica has put aside, because the group went on without it. Such entries come after all others, ordered by the epoch of the loss.</summary>
    public byte[] Aside(Epoch loss, long index)
    {
        var key = new byte[_prefix.Length + 1 + 8 + 8];
        _prefix.CopyTo(key, 0);
        key[_prefix.Length] = byte.MaxValue;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(_prefix.Length + 1), loss.Value);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(_prefix.Length + 1 + 8), index);
        return key;
    }

    /// <summary>State: the latest published changes, which belong to both generations; see <see cref="EventRing"/>.</summary>
    public StateKeys Events => State(2);

    /// <summary>State: the keys that have changed since the cuts of backups; see <see cref="StoredNotes"/>.</summary>
    public StateKeys Notes => State(3);

    /// <summary>State: the keys of one generation of the group's state.</summary>
    public StateKeys State(byte generation) => new([.. _prefix, generation]);

    private byte[] Key(ReadOnlySpan<byte> rest) => [.. _prefix, .. rest];
}

/// <summary>The keys of one generation of a group's state. There are two generations, 0 and 1. One is in use, and a state transfer may be filling the other.</summary>
internal sealed class StateKeys(byte[] prefix)
{
    /// <summary>The store's key for a key of the state. The generation begins with the empty key.</summary>
    public byte[] Of(ReadOnlySpan<byte> key) => [.. prefix, .. key];

    /// <summary>The end of the generation (exclusive).</summary>
    public byte[] End => [.. prefix.AsSpan(0, prefix.Length - 1), (byte)(prefix[^1] + 1)];

    /// <summary>The key of the state that has the key <paramref name="stored"/> in the store.</summary>
    public byte[] Inner(byte[] stored) => stored[prefix.Length..];
}
