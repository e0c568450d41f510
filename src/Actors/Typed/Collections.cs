using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Actors.Typed;

/// <summary>A dictionary in the replicated state. Keys are ordered by their encoded bytes.</summary>
public sealed class StateDictionary<TKey, TValue> : IReadOnlyDictionary<TKey, TValue> where TKey : notnull
{
    private readonly TypedCells _cells;

    internal StateDictionary(TypedCells cells) => _cells = cells;

    /// <inheritdoc/>
    public int Count => checked((int)_cells.Count);

    /// <inheritdoc/>
    public IEnumerable<TKey> Keys => _cells.All().Select(item => _cells.DecodeKey<TKey>(item.Key));

    /// <inheritdoc/>
    public IEnumerable<TValue> Values => _cells.All().Select(item => _cells.DecodeValue<TValue>(item.Key, item.Value));

    /// <summary>Reads or stores the value of a key.</summary>
    /// <exception cref="KeyNotFoundException">The key that is read is missing.</exception>
    public TValue this[TKey key]
    {
        get => TryGetValue(key, out var value) || _cells.IsLate
            ? value!
            : throw new KeyNotFoundException($"the dictionary has no key '{key}'");
        set => _cells.PutValue(_cells.EncodeStoredKey(key), value);
    }

    /// <inheritdoc/>
    public bool ContainsKey(TKey key) => _cells.Get(_cells.EncodeKey(key)) is not null;

    /// <inheritdoc/>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        var stored = _cells.EncodeKey(key);
        var bytes = _cells.Get(stored);
        value = bytes is null ? default : _cells.DecodeValue<TValue>(stored, bytes);
        return bytes is not null;
    }

    /// <summary>Adds a key. Returns false, and changes nothing, when the key is there already.</summary>
    public bool TryAdd(TKey key, TValue value)
    {
        using var access = _cells.Enter();
        return !ContainsKey(key) && _cells.PutValue(_cells.EncodeStoredKey(key), value);
    }

    /// <summary>Removes a key. Returns false when it was missing.</summary>
    public bool Remove(TKey key) => _cells.Remove(_cells.EncodeKey(key));

    /// <summary>Removes all keys.</summary>
    public void Clear() => _cells.Clear();

    /// <summary>The pairs from <paramref name="key"/> on, which need not exist. Earlier pairs are not read.</summary>
    /// <exception cref="Replication.CommandRejectedException">
    /// The codec is JSON, and the keys are not of the type <see cref="OrderedKey"/>, <see cref="Guid"/> or <see cref="DateOnly"/>.
    /// </exception>
    public IEnumerable<KeyValuePair<TKey, TValue>> From(TKey key) => _cells.AtLeast(key).Select(Decode);

    /// <summary>The next page of an enumeration that has ended at <paramref name="key"/>, which need not exist any more.</summary>
    public IEnumerable<KeyValuePair<TKey, TValue>> After(TKey key) => _cells.After(key).Select(Decode);

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator() => _cells.All().Select(Decode).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private KeyValuePair<TKey, TValue> Decode((byte[] Key, byte[] Value) item) =>
        new(_cells.DecodeKey<TKey>(item.Key), _cells.DecodeValue<TValue>(item.Key, item.Value));
}

/// <summary>A set in the replicated state. Items are ordered by their encoded bytes.</summary>
public sealed class StateSet<T> : IReadOnlyCollection<T> where T : notnull
{
    private readonly TypedCells _cells;

    internal StateSet(TypedCells cells) => _cells = cells;

    /// <inheritdoc/>
    public int Count => checked((int)_cells.Count);

    /// <summary>True when the set has the item.</summary>
    public bool Contains(T item) => _cells.Get(_cells.EncodeKey(item)) is not null;

    /// <summary>Adds an item. Returns false when it was there already.</summary>
    public bool Add(T item) => _cells.Put(_cells.EncodeStoredKey(item), []);

    /// <summary>Removes an item. Returns false when it was missing.</summary>
    public bool Remove(T item) => _cells.Remove(_cells.EncodeKey(item));

    /// <summary>Removes all items.</summary>
    public void Clear() => _cells.Clear();

    /// <summary>The items from <paramref name="item"/> on, which need not exist. Earlier items are not read.</summary>
    /// <inheritdoc cref="StateDictionary{TKey, TValue}.From" path="/exception"/>
    public IEnumerable<T> From(T item) => _cells.AtLeast(item).Select(each => _cells.DecodeKey<T>(each.Key));

    /// <summary>The next page of an enumeration that has ended at <paramref name="item"/>, which need not exist any more.</summary>
    public IEnumerable<T> After(T item) => _cells.After(item).Select(each => _cells.DecodeKey<T>(each.Key));

    /// <inheritdoc/>
    public IEnumerator<T> GetEnumerator() => _cells.All().Select(item => _cells.DecodeKey<T>(item.Key)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>A list in the replicated state.</summary>
public sealed class StateList<T> : IReadOnlyList<T>
{
    private readonly TypedCells _cells;

    internal StateList(TypedCells cells) => _cells = cells;

    /// <inheritdoc/>
    public int Count => checked((int)_cells.Count);

    /// <summary>Reads or replaces an item.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The list has no such index.</exception>
    public T this[int index]
    {
        get => _cells.DecodeValue<T>(Cells.BytesOf(index), _cells.Get(KeyOf(index)));
        set => _cells.PutValue(KeyOf(index), value);
    }

    /// <summary>Adds an item at the end.</summary>
    public void Add(T item)
    {
        using var access = _cells.Enter();
        _cells.PutValue(Cells.BytesOf(Count), item);
    }

    /// <summary>Removes an item. All later items are written again.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The list has no such index.</exception>
    public void RemoveAt(int index)
    {
        using var access = _cells.Enter();
        for (var last = Count - 1; index < last; index++)
            _cells.Put(KeyOf(index), _cells.Get(KeyOf(index + 1))!);
        _cells.Remove(KeyOf(index));
    }

    /// <summary>Removes all items.</summary>
    public void Clear() => _cells.Clear();

    /// <summary>The items from <paramref name="index"/> on; none when the list is shorter. Earlier items are not read.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The index is negative.</exception>
    public IEnumerable<T> From(int index)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(index);
        return _cells.From(Cells.BytesOf(index)).Select(item => _cells.DecodeValue<T>(item.Key, item.Value));
    }

    /// <inheritdoc/>
    public IEnumerator<T> GetEnumerator() => _cells.All().Select(item => _cells.DecodeValue<T>(item.Key, item.Value)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private byte[] KeyOf(int index)
    {
        var exists = index >= 0 && index < Count;
        if (!exists && !_cells.IsLate)
            throw new ArgumentOutOfRangeException(nameof(index), index, $"the list has {Count} items");
        return Cells.BytesOf(index);
    }
}

/// <summary>A number in the replicated state.</summary>
public sealed class StateCounter
{
    private readonly TypedCells _cells;

    internal StateCounter(TypedCells cells) => _cells = cells;

    /// <summary>Reads or stores the number.</summary>
    public long Value
    {
        get => _cells.Count;
        set => _cells.Count = value;
    }

    /// <summary>Adds to the number, and returns the sum.</summary>
    /// <exception cref="OverflowException">The sum needs more than 64 bits.</exception>
    public long Add(long amount)
    {
        using var access = _cells.Enter();
        return Value = checked(Value + amount);
    }
}
