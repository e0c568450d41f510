using System.Collections;
using System.Text.Json;
using Actors.Replication;

namespace Actors.Typed.RoundTrips;

/// <summary>Finds the innermost part of a value that JSON cannot write or read. The exception itself may quote users' data.</summary>
internal static class FailingPart
{
    private const int MaxDepth = 32;

    public static Finding OfWrite(object value, ValueShape shape, Exception failure)
    {
        var (part, isCycle) = Find(new Part(value, shape, shape.Place), reads: false);
        var cure = part.Value switch
        {
            _ when isCycle => "it is in a cycle or nested too deeply; leave it out with [JsonIgnore], "
                + "or set ReferenceHandler or MaxDepth in the codec",
            double or float or Half => "allow NaN and infinity with [JsonNumberHandling(AllowNamedFloatingPointLiterals)]",
            _ when part.Shape.Subtypes.Length > 0 && part.Shape.Type != part.Value.GetType() =>
                $"add [JsonDerivedType(typeof({part.Value.GetType().Name}), \"a name\")] to {part.Shape.Type.Name}",
            _ => "initialize it, mark a getter that throws with [JsonIgnore], or give its type a converter of System.Text.Json",
        };
        var getter = part.Shape.Restored.Concat(part.Shape.Computed).FirstOrDefault(member => Throws(() => member.ValueIn(part.Value)));
        var place = getter?.Place ?? part.Place;
        return new Finding(Severity.Loss, place.Type, $"{place} cannot be written as JSON ({failure.GetType().Name}): {cure}");
    }

    public static Finding OfRead(object value, ValueShape shape)
    {
        var (part, _) = Find(new Part(value, shape.For(value), shape.Place), reads: true);
        var missing = Array.Find(part.Shape.Restored, member => member.Property.IsRequired && IsLeftOut(member, part.Value));
        return missing is null
            ? Unreadable(part.Place, $"the constructor, setters or converter of {part.Shape.Type.Name} must accept each value that it has")
            : Unreadable(missing.Place, "it is required, so write it always with [JsonIgnore(Condition = JsonIgnoreCondition.Never)]");
    }

    private static Finding Unreadable(Place place, string cure) =>
        new(Severity.Unreadable, place.Type, $"{place} could not be read back from its JSON: {cure}");

    private static bool IsLeftOut(WrittenMember member, object owner)
    {
        var value = member.ValueIn(owner);
        var skipsNulls = member.Property is { ShouldSerialize: null, Options.DefaultIgnoreCondition: not 0 };
        return member.IsLeftOut(owner, value) || (value is null && skipsNulls);
    }

    private static (Part Part, bool IsCycle) Find(Part part, bool reads)
    {
        HashSet<object> path = new(ReferenceEqualityComparer.Instance);
        while (path.Add(part.Value) && path.Count <= MaxDepth)
        {
            Part? inner = null;
            var owner = part;
            if (Throws(() => inner = PartsOf(owner, reads).FirstOrDefault(each => Fails(each, reads))) || inner is null)
                return (part, false);
            part = inner;
        }

        return (part, true);
    }

    private static IEnumerable<Part> PartsOf(Part owner, bool reads)
    {
        var shape = owner.Shape;
        foreach (var member in reads ? shape.Restored : [.. shape.Restored, .. shape.Computed])
        {
            if (member.Shape is { } declared && member.ValueIn(owner.Value) is { } value)
                yield return new Part(value, declared.For(value), member.Place);
        }

        if (shape.Kind is ShapeKind.Union && shape.CaseOf(owner.Value) is ({ } held, { } ofCase))
            yield return new Part(held, ofCase.For(held), owner.Place);
        if (shape.Element is not { } element)
            yield break;
        foreach (var item in shape.ItemsOf(owner.Value))
        {
            if ((item is DictionaryEntry entry ? entry.Value : item) is { } value)
                yield return new Part(value, element.For(value), owner.Place);
        }
    }

    private static bool Fails(Part part, bool reads) => Throws(() =>
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(part.Value, part.Shape.Contract);
        if (reads)
            _ = JsonSerializer.Deserialize(bytes, part.Shape.Contract);
    });

    private static bool Throws(Action action)
    {
        try
        {
            action();
            return false;
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            return true;
        }
    }

    private sealed record Part(object Value, ValueShape Shape, Place Place);
}
