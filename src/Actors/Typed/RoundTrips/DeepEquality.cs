using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Akka.Actor;

namespace Actors.Typed.RoundTrips;

/// <summary>Compares objects by their fields, where JSON has no contract: in private fields, and behind converters.</summary>
internal sealed class DeepEquality(StateFields fields)
{
    private const int MaxDepth = 200;
    private const int HashDepth = 3;

    private readonly HashSet<ObjectPair> _assumedEqual = [];

    public static bool IsScalar(Type type) =>
        Type.GetTypeCode(type) is not TypeCode.Object || type == typeof(Guid) || type == typeof(DateTimeOffset) || type == typeof(TimeSpan);

    public bool AreEqual(object? first, object? second, int depth = 0)
    {
        if (RuntimeHelpers.Equals(first, second))
            return true;
        if (first is null || second is null || depth == MaxDepth)
            return false;
        if (CompareKnown(first, second) is { } result)
            return result;
        var pair = new ObjectPair(first, second);
        if (!_assumedEqual.Add(pair))
            return true;
        var areEqual = HaveEqualParts(first, second, depth + 1);
        if (!areEqual)
            _assumedEqual.Remove(pair);
        return areEqual;
    }

    private static bool? CompareKnown(object first, object second) => (first, second) switch
    {
        (IActorRef one, IActorRef other) => one.Path.Elements.SequenceEqual(other.Path.Elements),       // a local path gains an address
        (byte[] one, byte[] other) => one.AsSpan().SequenceEqual(other),
        (ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceEqual(other.Span),
        (JsonElement one, JsonElement other) => JsonElement.DeepEquals(one, other),
        (JsonDocument one, JsonDocument other) => JsonElement.DeepEquals(one.RootElement, other.RootElement),
        (JsonNode one, JsonNode other) => JsonNode.DeepEquals(one, other),
        _ when IsScalar(first.GetType()) => first.Equals(second),
        _ when StateFields.IsOfPlatform(first.GetType()) && first.Equals(second) => true,
        _ => null,
    };

    private bool HaveEqualParts(object first, object second, int depth)
    {
        if (first is Delegate function && second is Delegate otherFunction)
            return function.Method == otherFunction.Method && AreEqual(function.Target, otherFunction.Target, depth);
        var type = first.GetType();
        var collection = CollectionType.Of(type);
        var otherCollection = CollectionType.Of(second.GetType());
        if (!collection.IsFinite || !otherCollection.IsFinite)
            return type == second.GetType() && fields.Of(type).All(field => AreEqual(field.GetValue(first), field.GetValue(second), depth));

        var items = collection.ItemsOf(first);
        var others = otherCollection.ItemsOf(second);
        if (items.Count != others.Count)
            return false;
        if (!collection.IsUnordered)
            return Enumerable.Range(0, items.Count).All(index => AreEqual(items[index], others[index], depth));
        return CollectionType.FirstUnmatched(items, others, item => Hash(item), (one, other) => AreEqual(one, other, depth)) is null;
    }

    private int Hash(object? value, int depth = 0)
    {
        if (value is IActorRef actor)
            return actor.Path.Name.GetHashCode();
        if (value is null or JsonElement or JsonNode or Delegate || depth > HashDepth)
            return 0;
        var type = value.GetType();
        if (CollectionType.Of(type) is { IsFinite: true } collection)
            return collection.ItemsOf(value).Cast<object?>().Aggregate(0, (sum, item) => sum + HashCode.Combine(Hash(item, depth + 1)));
        var hasOwnHash = IsScalar(type) || value is Uri or ActorPath or Address;
        return hasOwnHash
            ? value.GetHashCode()
            : fields.Of(type).Aggregate(0, (hash, field) => HashCode.Combine(hash, Hash(field.GetValue(value), depth + 1)));
    }
}

/// <summary>Two objects, by their identity.</summary>
internal readonly record struct ObjectPair(object First, object Second)
{
    public bool Equals(ObjectPair other) => ReferenceEquals(First, other.First) && ReferenceEquals(Second, other.Second);

    public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(First), RuntimeHelpers.GetHashCode(Second));
}
