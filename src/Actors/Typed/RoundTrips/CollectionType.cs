using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;

namespace Actors.Typed.RoundTrips;

/// <summary>Reads the items and the comparer of any type of collection.</summary>
internal sealed class CollectionType
{
    private static readonly ConcurrentDictionary<Type, CollectionType> Known = [];

    private static readonly Type[] Unordered =
    [
        typeof(ISet<>), typeof(IReadOnlySet<>), typeof(IImmutableSet<>), typeof(ConcurrentBag<>),
        typeof(IDictionary), typeof(IDictionary<,>), typeof(IReadOnlyDictionary<,>),
    ];

    private static readonly Type[] Stacks = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(IImmutableStack<>)];
    private static readonly Type[] Counted = [typeof(ICollection), typeof(ICollection<>), typeof(IReadOnlyCollection<>)];

    private readonly PropertyInfo? _comparer;
    private readonly MethodInfo? _memoryToArray;

    private CollectionType(Type type)
    {
        var kinds = type.GetInterfaces().Append(type).Select(each => each.IsGenericType ? each.GetGenericTypeDefinition() : each).ToList();
        var isMemory = kinds.Contains(typeof(Memory<>)) || kinds.Contains(typeof(ReadOnlyMemory<>));
        _memoryToArray = isMemory ? type.GetMethod(nameof(Memory<>.ToArray)) : null;
        _comparer = Array.Find(type.GetProperties(), property => property.Name is "Comparer" or "KeyComparer");
        IsUnordered = kinds.Intersect(Unordered).Any();
        IsStack = kinds.Intersect(Stacks).Any();
        CanAdd = kinds.Contains(typeof(ICollection<>));
        IsFinite = isMemory || kinds.Intersect(Counted).Any();
        HasItems = isMemory || kinds.Contains(typeof(IEnumerable));
        ExtendsPlatformCollection = !StateFields.IsOfPlatform(type)
            && StateFields.WithBases(type).Any(each => StateFields.IsOfPlatform(each) && each.IsAssignableTo(typeof(IEnumerable)));
    }

    public bool HasItems { get; }

    /// <summary>False for a sequence that computes its items, and may never end.</summary>
    public bool IsFinite { get; }

    public bool IsUnordered { get; }

    public bool IsStack { get; }

    public bool CanAdd { get; }

    /// <summary>True for a class such as <c>Page : List&lt;Item&gt;</c>, which may have fields beside its items.</summary>
    public bool ExtendsPlatformCollection { get; }

    public static CollectionType Of(Type type) => Known.GetOrAdd(type, static type => new CollectionType(type));

    /// <summary>The pairs of a dictionary, each as a <see cref="DictionaryEntry"/>.</summary>
    public static IList EntriesOf(object dictionary)
    {
        List<object> entries = [];
        if (dictionary is IDictionary untyped)
        {
            for (var each = untyped.GetEnumerator(); each.MoveNext();)
                entries.Add(each.Entry);
            return entries;
        }

        foreach (var pair in (IEnumerable)dictionary)
            entries.Add(new DictionaryEntry(Part(pair, "Key")!, Part(pair, "Value")));
        return entries;

        static object? Part(object pair, string name) => pair.GetType().GetProperty(name)!.GetValue(pair);
    }

    /// <summary>Finds a partner for each item in two lists of one length, in any order. It ends at the first item without one.</summary>
    /// <returns>Null when all items match. Otherwise that item, and the likeliest of the remaining partners.</returns>
    public static (object? Item, object? Partner)? FirstUnmatched(
        IList items, IList partners, Func<object?, int> hash, Func<object?, object?, bool> matches)
    {
        var inOrder = 0;
        while (inOrder < items.Count && matches(items[inOrder], partners[inOrder]))
            inOrder++;
        if (inOrder == items.Count)
            return null;
        var remaining = partners.Cast<object?>().Skip(inOrder).GroupBy(hash).ToDictionary(alike => alike.Key, alike => alike.ToList());
        foreach (var item in items.Cast<object?>().Skip(inOrder))
        {
            var candidates = remaining.GetValueOrDefault(hash(item)) ?? [];
            var found = candidates.FindLastIndex(partner => matches(item, partner));
            if (found < 0)
                return (item, candidates.FirstOrDefault());
            candidates.RemoveAt(found);
        }

        return null;
    }

    /// <summary>True when both collections tell their items apart, or sort them, in the same way.</summary>
    public static bool HaveSameComparer(object first, object second)
    {
        var own = Of(first.GetType())._comparer?.GetValue(first);
        var other = Of(second.GetType())._comparer?.GetValue(second);
        if (own is null || own.Equals(other))
            return true;
        if (own is StringComparer)
            return own == StringComparer.Ordinal && other == EqualityComparer<string>.Default;
        return own.GetType() == other?.GetType();
    }

    public static bool HasDefaultComparer(object collection)
    {
        var comparer = Of(collection.GetType())._comparer?.GetValue(collection);
        return comparer is not null && comparer.Equals(comparer.GetType().BaseType?.GetProperty("Default")?.GetValue(null));
    }

    public IList ItemsOf(object collection) =>
        (_memoryToArray?.Invoke(collection, null) ?? collection) switch
        {
            Array { Rank: 1 } array => array,
            var items => ((IEnumerable)items).Cast<object?>().ToList(),
        };
}
