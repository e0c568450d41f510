using System.Text;
using Actors.Replication;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>The cells of one of the application's collections, with the encoding of its keys and values.</summary>
internal sealed class TypedCells : Cells
{
    private readonly GuardedCall _call;
    private readonly string _name;

    public TypedCells(GuardedCall call, CellKind kind, string name) : base(call, kind, name)
    {
        _call = call;
        _name = name;
    }

    /// <inheritdoc cref="StateAccess.IsLate"/>
    public bool IsLate => _call.Guard.IsLate;

    private MachineCall Running => _call.Running;

    // Later levels accept a set in any order, but a key must always have the same bytes.
    private IValueCodec KeyCodec => Running.CodecAt(Math.Min(_call.State.LibraryLevel, GroupLevel.WholeValues));

    /// <summary>Encodes a key for a look-up or a change. A changed encoding would only miss, so stored keys are sampled here.</summary>
    public byte[] EncodeKey<TKey>(TKey key)
    {
        using var access = Enter();
        if (access.IsLate)
            return [];
        Running.Checks.CheckKeys<TKey>(Running, _name, this);
        return EncodeKeyUnchecked(key);
    }

    /// <summary>Keys that lose their data would share one item. A key that cannot be read still serves look-ups.</summary>
    public byte[] EncodeStoredKey<TKey>(TKey key)
    {
        using var access = Enter();
        var bytes = EncodeKey(key);
        var needsNoCheck = access.IsLate || typeof(TKey) == typeof(OrderedKey);
        return needsNoCheck ? bytes : new StoringCodec(Running, _name, Severity.Loss).Checked(key, bytes);
    }

    public byte[] EncodeKeyUnchecked<TKey>(TKey key) =>
        typeof(TKey) == typeof(OrderedKey) ? ((OrderedKey)(object)key!).ToBytes() : KeyCodec.Encode(key);

    public TKey DecodeKey<TKey>(byte[] bytes) =>
        typeof(TKey) == typeof(OrderedKey) ? (TKey)(object)OrderedKey.Parse(Encoding.UTF8.GetString(bytes)) : KeyCodec.Decode<TKey>(bytes);

    public byte[] EncodeValue<T>(T value)
    {
        using var access = Enter();
        return access.IsLate ? [] : new StoringCodec(Running, _name, Severity.Unreadable).Encode(value);
    }

    public T DecodeValue<T>(ReadOnlySpan<byte> bytes)
    {
        using var access = Enter();
        return access.IsLate ? default! : Running.Checks.DecodeValue<T>(Running, _name, bytes);
    }
}
