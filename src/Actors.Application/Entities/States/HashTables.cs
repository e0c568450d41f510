using System.Reflection;
using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Gives the dictionaries and sets of a running state the layout of those that are read from its snapshot.</summary>
/// <remarks>They put a new item into the slot of a removed one. A snapshot has no such slots, so there the item would come last.</remarks>
internal static class HashTables
{
    /// <summary>It works in place, because a cache of the entity may refer to the state's objects.</summary>
    public static void Compact(object state, DataFields fields)
    {
        foreach (var (value, _) in ObjectGraph.MutableIn(state, fields.Of).ToList())
        {
            if (StateFields.WithBases(value.GetType()).FirstOrDefault(IsHashTable) is not { } table || !HasFreeSlots(value, table))
                continue;
            var item = table.GetInterface(typeof(ICollection<>).Name)!.GenericTypeArguments[0];
            typeof(HashTables).GetMethod(nameof(Refill), BindingFlags.Static | BindingFlags.NonPublic)!
                .MakeGenericMethod(item).Invoke(obj: null, [value]);
        }
    }

    private static bool IsHashTable(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() is var kind && (kind == typeof(Dictionary<,>) || kind == typeof(HashSet<>));

    // A table without removals must stay untouched, because it may be a static one that other threads read.
    private static bool HasFreeSlots(object value, Type table) => (int)table.GetField("_freeCount", StateFields.Own)!.GetValue(value)! > 0;

    private static void Refill<TItem>(ICollection<TItem> table)
    {
        TItem[] items = [.. table];
        table.Clear();
        Array.ForEach(items, table.Add);
    }
}
