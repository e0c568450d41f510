using System.Runtime.CompilerServices;

namespace Actors.Timing;

/// <summary>The objects that a static meter reads. Any thread may use the set, and it keeps none of them alive.</summary>
/// <remarks>A simulation ends without stopping its actors. A plain set would keep each simulation with all its disks.</remarks>
internal sealed class WeakSet<T>
    where T : class
{
    private readonly ConditionalWeakTable<T, object?> _items = [];

    public IReadOnlyList<T> Items => [.. _items.Select(pair => pair.Key)];

    public void Add(T item) => _items.AddOrUpdate(item, null);

    public void Remove(T item) => _items.Remove(item);
}
