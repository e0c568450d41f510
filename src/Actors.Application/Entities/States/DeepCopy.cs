using System.Collections;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Sharding;
using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Copies objects field by field, for a test that has no constructor and no serializer. Services are not copied.</summary>
internal sealed class DeepCopy(DataFields fields)
{
    private readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);

    public object Of(object value) => Copy(value)!;

    public DurableEntity OfEntity(DurableEntity entity)
    {
        var copy = ShallowCopy(entity);
        Assign(entity, copy);
        return (DurableEntity)copy;
    }

    /// <summary>Gives <paramref name="target"/> copies of the data of another object of its class.</summary>
    public void Assign(object source, object target)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        _copies[source] = target;
        if (target is Array array)
            CopyItems(array);
        foreach (var field in fields.Of(source.GetType()))
            field.SetValue(target, Copy(field.GetValue(source)));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = nameof(MemberwiseClone))]
    private static extern object ShallowCopy(object original);

    private static bool HasData(object value)
    {
        var type = value.GetType();
        if (FieldWatch.IsImmutable(type) || value is Delegate || IsComparer(type))
            return false;
        var isOfCollections = $"{type.Namespace}".StartsWith("System.Collections", StringComparison.Ordinal);
        return !StateFields.IsOfPlatform(type) || isOfCollections || value is ICollection or ITuple or StringBuilder or JsonNode;
    }

    private static bool IsComparer(Type type) =>
        type.GetInterface(typeof(IEqualityComparer<>).Name) is not null || type.GetInterface(typeof(IComparer<>).Name) is not null;

    private object? Copy(object? value)
    {
        if (value is null || !HasData(value))
            return value;
        if (_copies.TryGetValue(value, out var known))
            return known;
        var copy = ShallowCopy(value);
        Assign(value, copy);
        return copy;
    }

    private void CopyItems(Array array)
    {
        if (array.Rank > 1 || DeepEquality.IsScalar(array.GetType().GetElementType()!))
            return;
        for (var i = 0; i < array.Length; i++)
            array.SetValue(Copy(array.GetValue(i)), i);
    }
}
