using System.Runtime.InteropServices;

namespace Actors.Storage;

/// <summary>Puts and deletes that take effect together, in the order in which they were added.</summary>
/// <remarks>It copies keys and values, so the caller may reuse their memory at once.</remarks>
public sealed class WriteSet
{
    /// <summary>What one operation does.</summary>
    public enum Kind : byte
    {
        /// <summary>Sets <c>Key</c> to <c>Value</c>.</summary>
        Put,

        /// <summary>Removes <c>Key</c>.</summary>
        Delete,

        /// <summary>Removes every key from <c>Key</c> (inclusive) to <c>Value</c> (exclusive).</summary>
        DeleteRange,
    }

    /// <summary>One operation.</summary>
    public readonly record struct Operation(Kind Kind, Table Table, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

    private readonly List<Operation> _operations;

    /// <summary>Creates an empty set.</summary>
    public WriteSet() : this(0)
    {
    }

    /// <param name="capacity">How many operations are expected.</param>
    internal WriteSet(int capacity) => _operations = new List<Operation>(capacity);

    /// <summary>The operations in order.</summary>
    public IReadOnlyList<Operation> Operations => _operations;

    /// <summary>The number of operations.</summary>
    public int Count => _operations.Count;

    /// <summary>The bytes of all keys and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>Sets <paramref name="key"/> to <paramref name="value"/>.</summary>
    public void Put(Table table, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => PutOwned(table, key.ToArray(), value.ToArray());

    /// <summary>Removes <paramref name="key"/>.</summary>
    public void Delete(Table table, ReadOnlyMemory<byte> key) => DeleteOwned(table, key.ToArray());

    /// <summary>Removes every key from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive).</summary>
    public void DeleteRange(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) =>
        Add(new Operation(Kind.DeleteRange, table, from.ToArray(), to.ToArray()));

    /// <summary>Adds all operations of <paramref name="other"/> after these.</summary>
    public void Append(WriteSet other)
    {
        ArgumentNullException.ThrowIfNull(other);
        _operations.AddRange(other._operations);
        Bytes += other.Bytes;
    }

    /// <summary>Removes all operations but keeps the allocated memory, for a set that is filled often.</summary>
    public void Clear()
    {
        _operations.Clear();
        Bytes = 0;
    }

    /// <summary>As <see cref="Put"/> without a copy, for bytes that never change.</summary>
    internal void PutOwned(Table table, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        Add(new Operation(Kind.Put, table, key, value));

    /// <summary>As <see cref="Delete"/> without a copy, for bytes that never change.</summary>
    internal void DeleteOwned(Table table, ReadOnlyMemory<byte> key) => Add(new Operation(Kind.Delete, table, key, default));

    /// <summary>Adds the operations of <paramref name="other"/> in the order of their keys, as far as their effect is the same.</summary>
    internal void AppendSorted(WriteSet other)
    {
        var operations = other._operations;
        var order = Enumerable.Range(0, operations.Count).ToArray();
        for (int from = 0, to = 0; to <= order.Length; to++)
        {
            if (to < order.Length && operations[to].Kind is not Kind.DeleteRange)
                continue;
            order.AsSpan(from..to).Sort(Compare);
            from = to + 1;
        }

        foreach (var i in order)
            Add(operations[i]);

        int Compare(int a, int b)
        {
            var all = CollectionsMarshal.AsSpan(operations);
            var byKey = all[a].Key.Span.SequenceCompareTo(all[b].Key.Span);
            return byKey != 0 ? byKey : a - b;
        }
    }

    /// <summary>True when these operations set or remove the key.</summary>
    internal bool TryFind(Table table, ReadOnlySpan<byte> key, out byte[]? value)
    {
        for (var i = Count - 1; i >= 0; i--)
        {
            var operation = _operations[i];
            if (operation.Table != table)
                continue;
            var order = key.SequenceCompareTo(operation.Key.Span);
            if (operation.Kind is Kind.DeleteRange ? order >= 0 && key.SequenceCompareTo(operation.Value.Span) < 0 : order == 0)
            {
                value = operation.Kind is Kind.Put ? operation.Value.ToArray() : null;
                return true;
            }
        }

        value = null;
        return false;
    }

    internal void Add(Operation operation)
    {
        _operations.Add(operation);
        Bytes += operation.Key.Length + operation.Value.Length;
    }
}
