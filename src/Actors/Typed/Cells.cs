using System.Buffers.Binary;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The first byte of the keys of a collection. The numbers are stored, so they stay.</summary>
internal enum CellKind : byte
{
    Dictionary = 1,
    List = 2,
    Set = 3,
    Counter = 4,
    Effects = 5,
    Offsets = 16,
}

/// <summary>The part of the state that belongs to one collection: a key for each item, and a key for their number.</summary>
internal class Cells
{
    private const byte Item = 1;

    private readonly ICallState _call;
    private readonly byte[] _prefix;

    public Cells(ICallState call, CellKind kind, string name) => (_call, _prefix) = (call, PrefixOf(kind, name));

    /// <summary>The number of items, or the value of a counter.</summary>
    public long Count
    {
        get => _call.State.Get(_prefix) is { } bytes ? NumberIn(bytes) : 0;
        set
        {
            if (value == 0)
                _call.Context.State.Delete(_prefix);
            else
                _call.Context.State.Put(_prefix, BytesOf(value));
        }
    }

    public static byte[] PrefixOf(CellKind kind, string name)
    {
        var prefix = new ByteWriter(32);
        prefix.Byte((byte)kind);
        prefix.Text(name);      // with its length, so that no name is the beginning of another one
        return prefix.ToArray();
    }

    /// <summary>Big-endian, so that numbers from 0 are in order as keys.</summary>
    public static byte[] BytesOf(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    public static long NumberIn(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes);

    /// <summary>The name of the collection to which a stored key belongs.</summary>
    public static string NameIn(byte[] stored) => new ByteReader(stored.AsMemory(1)).Text();

    /// <inheritdoc cref="INamesRows.OwnerOf"/>
    public static string OwnerOf(ReadOnlySpan<byte> stored)
    {
        try
        {
            return $"collection '{NameIn(stored.ToArray())}'";
        }
        catch (Exception e) when (e is MalformedException or ArgumentException)
        {
            return "the state";     // a class may also write keys of its own
        }
    }

    /// <inheritdoc cref="ICallState.Enter"/>
    public StateAccess Enter() => _call.Enter();

    public bool IsCount(byte[] key) => key.AsSpan().SequenceEqual(_prefix);

    public byte[]? Get(byte[] key) => _call.State.Get(Full(key));

    /// <summary>Returns true when the key is new.</summary>
    public virtual bool Put(byte[] key, byte[] value)
    {
        using var access = Enter();
        var isNew = Get(key) is null;
        _call.Context.State.Put(Full(key), value);
        if (isNew)
            Count++;
        return isNew;
    }

    /// <summary>Returns true when the key was there.</summary>
    public virtual bool Remove(byte[] key)
    {
        using var access = Enter();
        if (Get(key) is null)
            return false;
        _call.Context.State.Delete(Full(key));
        Count--;
        return true;
    }

    public virtual void Clear()
    {
        using var access = Enter();
        _call.Context.State.DeleteRange(Full([]), [.. _prefix, Item + 1]);
        Count = 0;
    }

    public IEnumerable<(byte[] Key, byte[] Value)> All() => From([]);

    /// <summary>The items from <paramref name="key"/> on. The store seeks to the first one.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> From(byte[] key) =>
        _call.State.Scan(Full(key), [.. _prefix, Item + 1]).Select(pair => (pair.Key[(_prefix.Length + 1)..], pair.Value));

    protected byte[] Full(byte[] key) => [.. _prefix, Item, .. key];
}
