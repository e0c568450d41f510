using System.Collections.Concurrent;
using System.Text.Json;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Compares states member by member, with the JSON options of their types.</summary>
/// <param name="declarationOf">Null for a type that another serializer stores.</param>
internal sealed class StateJson(Func<Type, NamedTypeOptions?> declarationOf)
{
    private static readonly NamedTypeOptions Defaults = new();

    private readonly ConcurrentDictionary<NamedTypeOptions, Rules> _rules = [];
    private readonly ConcurrentDictionary<Type, bool> _hidesData = [];

    /// <summary>For a test without a host.</summary>
    public static StateJson Default { get; } = new(_ => Defaults);

    public bool IsStoredAsJson(Type type) => declarationOf(type) is not null;

    /// <summary>They leave out only the members with <see cref="DerivedAttribute"/>.</summary>
    public ValueShapes ExactShapesOf(Type type) => RulesOf(type).Exact;

    /// <summary>True for a type with a field that JSON leaves out, at any depth, and that is not marked as a cache.</summary>
    public bool HidesData(Type type) => _hidesData.GetOrAdd(type, static (type, self) => self.HasUnwrittenField(type), this);

    /// <summary>Null when JSON cannot write the state.</summary>
    public byte[]? TryEncode(object state)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(state, state.GetType(), RulesOf(state.GetType()).Json.Shapes.Options);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>A member that JSON shows, and that differs. A cache, or a member that changes by itself, is none.</summary>
    public Place? FindDifference(object state, object other)
    {
        var type = state.GetType();
        if (type != other.GetType())
            return new Place(type);
        if (TryEncode(state) is null)
            return null;        // it may have a cycle, in which the comparison would not end
        var differences = ValueComparison.Differences(state, other, type, RulesOf(type).Json.Shapes);
        return differences.Where(each => each.IsChange || each.Kind is DifferenceKind.Subtype).Select(each => each.Place).FirstOrDefault();
    }

    /// <summary>Such a member, if it has changed since <see cref="TryEncode"/> gave these bytes.</summary>
    public Place? FindChange(byte[] before, object state)
    {
        var type = state.GetType();
        if (TryEncode(state) is not { } now)
            return new Place(type);
        if (before.AsSpan().SequenceEqual(now))
            return null;
        try
        {
            var options = RulesOf(type).Json.Shapes.Options;
            return FindDifference(JsonSerializer.Deserialize(before, type, options)!, JsonSerializer.Deserialize(now, type, options)!);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return new Place(type);
        }
    }

    /// <summary>Names a member that the copy from a snapshot has lost, and the fix. Null when it is the same state.</summary>
    public string? FindLoss(object state, object copy)
    {
        var type = state.GetType();
        var shapes = ExactShapesOf(type);
        if (!IsStoredAsJson(type) || type != copy.GetType())
        {
            if (!new DeepEquality(shapes.Fields).AreEqual(state, copy))
                return $"{FindDifference(state, copy) ?? new Place(type)} is read back with another value: check its serializer";
        }
        else if (ValueComparison.Differences(state, copy, type, shapes) is [var first, ..])
        {
            return Describe(first, shapes);
        }

        var shared = ObjectGraph.SharedIn(state, shapes.Fields);
        if (shared.Count == 0)
            return null;
        ObjectGraph.SharedIn(copy, shapes.Fields).ForEach(kept => shared.Remove(kept));
        return shared is [var place, ..]
            ? $"{place} has the same object as another member or a static field, and is read back as a copy: keep its id instead"
            : null;
    }

    private static string Describe(Difference loss, ValueShapes shapes)
    {
        const string Unwritten = "is not written: remove its [JsonIgnore], give it [JsonInclude], or mark a cache with [Derived]";
        return loss.Kind switch
        {
            DifferenceKind.UnwrittenField => $"{loss.Place} {Unwritten}",
            DifferenceKind.Opaque => $"{shapes.Of(loss.Actual!).Unwritten[0].Place} {Unwritten}",
            _ => loss.ToFinding(jsonDiffers: true).Text,
        };
    }

    private bool HasUnwrittenField(Type type) =>
        IsStoredAsJson(type) && ExactShapesOf(type).Within(type).Take(StateShape.MaxTypes).Any(each => each.Shape.Unwritten.Length > 0);

    private Rules RulesOf(Type type) => _rules.GetOrAdd(declarationOf(type) ?? Defaults, static options => new Rules(options));

    private sealed class Rules(NamedTypeOptions options)
    {
        public LosslessJson Json { get; } = NamedJson.Create(options);

        public ValueShapes Exact => field ??= new ValueShapes(Json.Shapes.Options, new StateFields(options.Derived, includesIgnored: true));
    }
}
