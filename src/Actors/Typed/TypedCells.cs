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

    // A query changes nothing, so it need not wait for the level.
    private bool ComparesKeys => Running.IsQuery || _call.State.LibraryLevel >= GroupLevel.EqualKeys;

    /// <summary>The bytes of an equal stored key, or else those of the key itself.</summary>
    /// <remarks>A changed encoding would only miss, so stored keys are sampled here.</remarks>
    public byte[] EncodeKey<TKey>(TKey key)
    {
        using var access = Enter();
        if (access.IsLate)
            return [];
        Running.Checks.CheckKeys<TKey>(Running, _name, this);
        var bytes = EncodeKeyUnchecked(key);
        var ambiguous = AmbiguousIn<TKey>();
        if (ambiguous is AmbiguousParts.None || Get(bytes) is not null)
            return bytes;
        var stored = KeyForms.FindByNumbers(this, bytes);
        if (stored is null && ambiguous.HasFlag(AmbiguousParts.TimesOrUris))
            stored = FindByEquals(key);
        return stored ?? bytes;
    }

    /// <summary>Keys that lose their data would share one item. A key that cannot be read still serves look-ups.</summary>
    /// <exception cref="CommandRejectedException">The key loses data, or is new and has a time or a URI.</exception>
    public byte[] EncodeStoredKey<TKey>(TKey key)
    {
        using var access = Enter();
        var bytes = EncodeKey(key);
        if (access.IsLate || typeof(TKey) == typeof(OrderedKey))
            return bytes;
        var ambiguous = AmbiguousIn<TKey>();
        if (ambiguous.HasFlag(AmbiguousParts.TimesOrUris) && Get(bytes) is null)
        {
            throw new CommandRejectedException(
                $"collection '{_name}' takes no new key of the type {typeof(TKey).Name}, because equal times or URIs can differ in JSON: "
                + "use a collection with keys such as OrderedKey.Of(time) or uri.AbsoluteUri");
        }

        var ownBytes = ambiguous is AmbiguousParts.None ? bytes : EncodeKeyUnchecked(key);
        new StoringCodec(Running, _name, Severity.Loss).Checked(key, ownBytes);
        return bytes;
    }

    /// <summary>The items whose keys are at least <paramref name="key"/>.</summary>
    /// <exception cref="CommandRejectedException">The order of the keys' JSON is not that of their values.</exception>
    public IEnumerable<(byte[] Key, byte[] Value)> AtLeast<TKey>(TKey key)
    {
        using var access = Enter();
        var sortsByValue = typeof(TKey) == typeof(OrderedKey) || typeof(TKey) == typeof(Guid) || typeof(TKey) == typeof(DateOnly);
        if (access.IsLate || sortsByValue || !ComparesKeys || Running.ClientCodec is not LosslessJson)
            return From(EncodeKey(key));
        throw new CommandRejectedException(
            $"From would miss items of collection '{_name}', because keys of the type {typeof(TKey).Name} are in the order of their JSON: "
            + "use keys of the type OrderedKey, or After to read the next page");
    }

    /// <summary>The items that an enumeration has after <paramref name="key"/>.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> After<TKey>(TKey key) => From([.. EncodeKey(key), 0]);

    public byte[] EncodeKeyUnchecked<TKey>(TKey key) =>
        typeof(TKey) == typeof(OrderedKey) ? ((OrderedKey)(object)key!).ToBytes() : KeyCodec.Encode(key);

    public TKey DecodeKey<TKey>(byte[] bytes) =>
        typeof(TKey) == typeof(OrderedKey) ? (TKey)(object)OrderedKey.Parse(Encoding.UTF8.GetString(bytes)) : KeyCodec.Decode<TKey>(bytes);

    /// <summary>Returns true when the key is new.</summary>
    public bool PutValue<T>(byte[] key, T value)
    {
        using var access = Enter();
        if (access.IsLate)
            return base.Put(key, []);
        var bytes = new StoringCodec(Running, _name, Severity.Unreadable).Encode(value);
        if (Running.Command.TrackerFor(value) is not { } tracker)
            return Put(key, bytes);
        var isNew = base.Put(key, bytes);
        tracker.OnStored(_name, Full(key), value, bytes);
        return isNew;
    }

    public T DecodeValue<T>(byte[] key, byte[]? bytes)
    {
        using var access = Enter();
        if (access.IsLate)
            return default!;
        var value = Running.Command.DecodeValue<T>(_name, bytes);
        Running.Command.TrackerFor(value)?.OnRead(_name, Full(key), value, bytes!);
        return value;
    }

    public override bool Put(byte[] key, byte[] value)
    {
        using var access = Enter();
        TrackerIn(access)?.OnRemoved(Full(key));
        return base.Put(key, value);
    }

    public override bool Remove(byte[] key)
    {
        using var access = Enter();
        TrackerIn(access)?.OnRemoved(Full(key));
        return base.Remove(key);
    }

    public override void Clear()
    {
        using var access = Enter();
        TrackerIn(access)?.OnCleared(Full([]));
        base.Clear();
    }

    private ChangeTracker? TrackerIn(StateAccess access) => access.IsLate ? null : Running.Command.Changes;

    private AmbiguousParts AmbiguousIn<TKey>() =>
        ComparesKeys && Running.ClientCodec is LosslessJson json ? json.AmbiguousIn(typeof(TKey)) : AmbiguousParts.None;

    // A time or URI has too many forms to try them. Only a collection from an earlier level has such keys, and it cannot grow.
    private byte[]? FindByEquals<TKey>(TKey key) =>
        All().Select(item => item.Key).FirstOrDefault(stored => EqualityComparer<TKey>.Default.Equals(DecodeKey<TKey>(stored), key));
}
