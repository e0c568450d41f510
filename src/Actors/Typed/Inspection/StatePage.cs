using Actors.Replication;

namespace Actors.Typed;

/// <summary>One page of a list of a <see cref="StateInspector"/>. It may have fewer items than its limit, or none.</summary>
/// <param name="Items">The items.</param>
/// <param name="ContinueWith">Where the next page begins; null after the last one.</param>
public sealed record StatePage<T>(IReadOnlyList<T> Items, string? ContinueWith);

/// <summary>The kinds of collections. Each kind has its own names.</summary>
public enum CollectionKind
{
    /// <summary>A <see cref="StateDictionary{TKey, TValue}"/>.</summary>
    Dictionary,

    /// <summary>A <see cref="StateList{T}"/>.</summary>
    List,

    /// <summary>A <see cref="StateSet{T}"/>.</summary>
    Set,

    /// <summary>A <see cref="StateCounter"/>.</summary>
    Counter,
}

/// <summary>A collection that has items, or a counter that is not 0.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Name">The name that the state machine has given it.</param>
/// <param name="Count">The number of items, or the value of a counter.</param>
public sealed record CollectionInfo(CollectionKind Kind, string Name, long Count);

/// <summary>One item of a collection, as the codec of its state machine has written it. Keys and values are cut after 256 KiB.</summary>
/// <param name="Key">The key in a dictionary, the item of a set, or the index in a list as decimal digits.</param>
/// <param name="Value">Empty in a set.</param>
/// <param name="Size">The bytes of the whole key and value. It is larger than their lengths when one of them is cut.</param>
public sealed record CollectionItem(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, int Size);

/// <summary>A timer, a message or another item of the backlog.</summary>
/// <param name="List">Where it stands in the backlog.</param>
/// <param name="Time">See <see cref="BacklogItem.Time"/>.</param>
/// <param name="Text">See <see cref="BacklogItem.Text"/>.</param>
/// <param name="Command">The command of a message or timer, as the codec has written it. Otherwise empty.</param>
public sealed record WaitingItem(BacklogList List, DateTimeOffset? Time, string Text, ReadOnlyMemory<byte> Command);
