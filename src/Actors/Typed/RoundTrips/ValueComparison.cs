using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Actors.Replication;

namespace Actors.Typed.RoundTrips;

/// <summary>Compares one value with the value that was read from its JSON, object by object.</summary>
internal sealed class ValueComparison
{
    private const int HashDepth = 5;

    private readonly ValueShapes _shapes;
    private readonly List<Difference> _differences = [];
    private readonly HashSet<ObjectPair>? _visited;
    private int _changes;       // counts also those that repeat a known difference
    private int _trials;

    private ValueComparison(ValueShapes shapes)
    {
        _shapes = shapes;
        _visited = shapes.Options.ReferenceHandler is null ? null : [];     // without a handler, JSON has refused any cycle
    }

    private DeepEquality ByFields => field ??= new DeepEquality(_shapes.Fields);

    public static List<Difference> Differences(object? value, object? read, Type declared, ValueShapes shapes)
    {
        var comparison = new ValueComparison(shapes);
        var shape = shapes.Of(declared);
        comparison.Compare(value, read, shape, shape.Place);
        return comparison._differences;
    }

    private static string WithWholeCharacters(string text) =>
        text.AsSpan().ContainsAnyInRange('\ud800', '\udfff') ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) : text;

    /// <summary>Covers only what JSON restores. So an item finds its partner in a set, even if a cache in it differs.</summary>
    private static int Hash(object? value, ValueShape? declared, int depth = 0)
    {
        if (value is null || depth > HashDepth)
            return 0;
        if (value is string text)
            return WithWholeCharacters(text).GetHashCode();
        if (declared?.For(value) is not { } shape)
            return DeepEquality.IsScalar(value.GetType()) ? value.GetHashCode() : 0;
        if (shape.Kind is ShapeKind.Converted)
            return JsonSerializer.Serialize(value, shape.Contract).GetHashCode();
        if (shape.Kind is ShapeKind.Union)
        {
            var held = shape.CaseOf(value);
            return Hash(held.Value, held.Shape, depth + 1);
        }

        var parts = shape.Kind is ShapeKind.Object
            ? shape.Restored.Where(member => !member.MayDiffer).Select(member => Hash(member.ValueIn(value), member.Shape, depth + 1))
            : shape.ItemsOf(value).Cast<object?>().Select(item => HashItem(item, shape, depth + 1));
        return (shape.IsUnordered ? parts.Order() : parts).Aggregate(0, HashCode.Combine);
    }

    private static int HashItem(object? item, ValueShape collection, int depth = 0) => collection.Kind is ShapeKind.Dictionary
        ? Hash(((DictionaryEntry)item!).Key, collection.Key, depth)
        : Hash(item, collection.Element, depth);

    private void Compare(object? value, object? read, ValueShape? declared, Place place)
    {
        if (ReferenceEquals(value, read))
            return;
        try
        {
            var shape = value is null ? null : declared?.For(value);
            if (value is null || read is null)
                Add(DifferenceKind.Changed, place);
            else if (shape is null or { Kind: ShapeKind.Converted })
                CompareConverted(value, read, shape, place);
            else if (shape.Kind is ShapeKind.Union)
                CompareCases(value, read, shape, place);
            else
                CompareParts(value, read, shape, place);
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            Add(DifferenceKind.Changed, place);     // a getter has thrown, or another thread has changed a collection
        }
    }

    private void CompareConverted(object value, object read, ValueShape? shape, Place place)
    {
        if (value.Equals(read))
            return;
        var areEqual = shape?.Contract.Converter is ILosslessConverter own ? own.AreSame(value, read) : ByFields.AreEqual(value, read);
        var isBrokenText = value is string text && WithWholeCharacters(text).Equals(read);
        if (!areEqual)
            Add(isBrokenText ? DifferenceKind.BrokenText : DifferenceKind.Changed, place);
    }

    private void CompareCases(object value, object read, ValueShape union, Place place)
    {
        var own = union.CaseOf(value);
        var other = union.CaseOf(read);
        if (own.Shape == other.Shape)
            Compare(own.Value, other.Value, own.Shape, place);
        else
            Add(DifferenceKind.OtherCase, place);
    }

    private void CompareParts(object value, object read, ValueShape shape, Place place)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var pair = new ObjectPair(value, read);
        if (_visited?.Add(pair) is false)
            return;
        var changes = _changes;
        if (shape.Kind is ShapeKind.Object)
            CompareObjects(value, read, shape, place);
        else
            CompareCollections(value, read, shape, place);
        if (_changes > changes && _trials > 0)
            _visited?.Remove(pair);     // the trial will drop the differences of this pair
    }

    private void CompareObjects(object value, object read, ValueShape shape, Place place)
    {
        var type = value.GetType();
        if (type != read.GetType())
        {
            var isSubtype = type.IsSubclassOf(read.GetType());
            Add(isSubtype ? new Difference(DifferenceKind.Subtype, place, type, read.GetType()) : new(DifferenceKind.Changed, place));
            return;
        }

        foreach (var member in shape.Restored)
        {
            var own = member.ValueIn(value);
            var other = member.ValueIn(read);
            var isNeverWritten = member.IsLeftOut(value, own) && member.IsLeftOut(read, other);
            if (!member.MayDiffer && !isNeverWritten)
                Compare(own, other, member.Shape, member.Place);
        }

        if (shape.Unwritten.Length > 0 || type != shape.Type)
            CompareUnrestored(value, read, shape, place);
    }

    private void CompareUnrestored(object value, object read, ValueShape shape, Place place)
    {
        if (StateFields.IsOfPlatform(shape.Type) && value.Equals(read))
            return;

        // The getters go first. Writing has called them on the value, so they fill the same caches in the copy.
        var changed = Array.FindAll(shape.Computed, member => !member.MayDiffer && HasChanged(member, value, read));
        var lost = Array.FindAll(shape.Unwritten, unwritten => !IsShown(unwritten, value) && !HaveEqual(unwritten.Field, value, read));
        if (lost.Length == 0 && value.GetType() == shape.Type)
            return;     // a view of equal fields may still differ, such as the first item of a set
        foreach (var member in shape.IsOpaque ? changed.Take(1) : changed)
            Add(DifferenceKind.NotRestored, member.Place);
        foreach (var unwritten in lost)
        {
            var ofField = new Difference(DifferenceKind.UnwrittenField, unwritten.Place) { Hidden = DataIn(unwritten.Field) };
            Add(shape.IsOpaque ? new Difference(DifferenceKind.Opaque, place, shape.Type) : ofField);
        }
    }

    private static HiddenData DataIn(FieldInfo field) =>
        field.IsInitOnly && !Mutability.CanChange(field.FieldType) ? HiddenData.Constant : HiddenData.Variable;

    /// <summary>True when the field has been compared as the value of its property.</summary>
    private static bool IsShown(UnwrittenField unwritten, object owner) =>
        unwritten.Namesake is { } member && RuntimeHelpers.Equals(member.ValueIn(owner), unwritten.Field.GetValue(owner));

    private bool HaveEqual(FieldInfo field, object value, object read)
    {
        try
        {
            return ByFields.AreEqual(field.GetValue(value), field.GetValue(read));
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            return false;       // for example, the copy has no such field, or its ImmutableArray is the default
        }
    }

    // A property that changes by itself, such as an age, loses nothing.
    private bool HasChanged(WrittenMember computed, object value, object read)
    {
        var first = computed.ValueIn(value);
        return !Matches(first, computed.ValueIn(read), computed.Shape, computed.Place, keepsDifferences: false)
            && Matches(first, computed.ValueIn(value), computed.Shape, computed.Place, keepsDifferences: false);
    }

    private void CompareCollections(object value, object read, ValueShape shape, Place place)
    {
        var type = CollectionType.Of(value.GetType());
        var isUnordered = type.IsUnordered && CollectionType.Of(read.GetType()).IsUnordered;
        var items = shape.ItemsOf(value);
        var others = shape.ItemsOf(read);
        if (items.Count != others.Count)
            Add(DifferenceKind.ChangedItems, place);
        else if (shape.Kind is ShapeKind.Dictionary)
            CompareEntries(items, others, shape, place);
        else if (isUnordered)
            CompareSets(items, others, shape.Element, place);
        else
            CompareInOrder(items, others, shape.Element, place, type.IsStack);

        if (type.IsUnordered && !isUnordered && CollectionType.Of(shape.Type).CanAdd)
            Add(DifferenceKind.SetAsList, place);
        if (isUnordered && !CollectionType.HaveSameComparer(value, read))
            Add(CollectionType.HasDefaultComparer(value) ? new(DifferenceKind.OtherComparer, place) : Difference.OfComparer(place));
        foreach (var field in type.ExtendsPlatformCollection ? _shapes.Fields.Of(value.GetType()) : [])
        {
            if (StateFields.IsOfPlatform(field.DeclaringType!) || HaveEqual(field, value, read))
                continue;
            var ofField = new Place(field.DeclaringType!, StateFields.NameOf(field));
            Add(new Difference(DifferenceKind.CollectionField, ofField) { Hidden = DataIn(field) });
        }
    }

    private void CompareInOrder(IList items, IList others, ValueShape? element, Place place, bool isStack)
    {
        for (var i = 0; i < items.Count; i++)
        {
            if (!isStack)
                Compare(items[i], others[i], element, place);
            else if (!Matches(items[i], others[i], element, place))
                Add(DifferenceKind.ChangedItems, place);        // JSON reverses a stack, and the members of its items are not to blame
        }
    }

    private void CompareSets(IList items, IList others, ValueShape? element, Place place)
    {
        var unmatched = CollectionType.FirstUnmatched(
            items, others, item => Hash(item, element), (item, other) => Matches(item, other, element, place));
        if (unmatched is { Partner: not null } pair)
            Compare(pair.Item, pair.Partner, element, place);
        else if (unmatched is not null)
            Add(DifferenceKind.ChangedItems, place);
    }

    private void CompareEntries(IList entries, IList others, ValueShape shape, Place place)
    {
        if (CollectionType.FirstUnmatched(entries, others, entry => HashItem(entry, shape), CompareIfSameKey) is not null)
            Add(DifferenceKind.ChangedItems, place);

        bool CompareIfSameKey(object? entry, object? other)
        {
            var (key, value) = (DictionaryEntry)entry!;
            var (otherKey, otherValue) = (DictionaryEntry)other!;
            if (!Matches(key, otherKey, shape.Key, place))
                return false;
            Compare(value, otherValue, shape.Element, place);
            return true;
        }
    }

    /// <summary>Compares on trial. True when no written member has changed. Otherwise the differences are dropped.</summary>
    private bool Matches(object? value, object? read, ValueShape? shape, Place place, bool keepsDifferences = true)
    {
        var known = _differences.Count;
        var changes = _changes;
        _trials++;
        Compare(value, read, shape, place);
        _trials--;
        var matches = _changes == changes;
        if (!matches || !keepsDifferences)
            _differences.RemoveRange(known, _differences.Count - known);
        _changes = changes;
        return matches;
    }

    private void Add(DifferenceKind kind, Place place) => Add(new Difference(kind, place));

    private void Add(Difference difference)
    {
        if (difference.IsChange)
            _changes++;
        if (!_differences.Contains(difference))
            _differences.Add(difference);
    }
}
