using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.Sharding;

/// <summary>Finds out whether a field of a state machine has changed since its construction, or anything that such a field owns.</summary>
internal sealed class FieldWatch
{
    /// <summary>Each call compares the watched values. Beyond this number, a new instance is about as cheap.</summary>
    private const int MaxValues = 256;
    private const int MaxTypeDepth = 5;

    private static readonly Type[] Hiding = [typeof(ThreadLocal<>), typeof(AsyncLocal<>), typeof(nint), typeof(nuint), typeof(Pointer)];

    private readonly List<(string Field, Func<object?> Read, object? Initial)> _watched = [];
    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Func<Type, IEnumerable<FieldInfo>> _fieldsOf = FieldsOf;
    private readonly int _maxValues = MaxValues;
    private string? _unwatchable;

    /// <param name="twin">A second new instance. An object that both have, such as a service, belongs to neither.</param>
    public FieldWatch(object machine, object twin) => WatchContent(machine, twin, name: null);

    /// <param name="fieldsOf">Chooses the fields to watch.</param>
    public FieldWatch(object owner, Func<Type, IEnumerable<FieldInfo>> fieldsOf, int maxValues = MaxValues)
    {
        _maxValues = maxValues;
        _fieldsOf = fieldsOf;
        WatchContent(owner, twin: null, name: null);
    }

    public static bool HasFields(object machine) => FieldsOf(machine.GetType()).Any();

    public bool Covers(object value) => _seen.Contains(value);

    /// <summary>The name of a field that has changed, or that owns more than can be watched. Null when there is none.</summary>
    public string? FindChanged() => FindChangedValue() ?? _unwatchable;

    /// <summary>The name of a field that has certainly changed, or null.</summary>
    /// <param name="allowsFilling">True passes over a field that was null, as a cache is before its first use.</param>
    public string? FindChangedValue(bool allowsFilling = false)
    {
        foreach (var (name, read, initial) in _watched)
        {
            var mayBeFilled = allowsFilling && initial is null;
            if (!mayBeFilled && !RuntimeHelpers.Equals(read(), initial))
                return name;
        }

        return null;
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type type) =>
        StateFields.WithBases(type).Where(each => each.Assembly != typeof(FieldWatch).Assembly)
            .SelectMany(each => each.GetFields(StateFields.Own));

    /// <summary>True for a value that is immutable, or that caches only what no call can read.</summary>
    private static bool KeepsNoData(object value) =>
        IsImmutable(value.GetType()) || value is Regex or JsonSerializerOptions or IValueCodec or MemberInfo or Uri or Lock;

    public static bool IsImmutable(Type type, int depth = 0)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (DeepEquality.IsScalar(type))
            return true;
        if (depth == MaxTypeDepth || type.IsArray || HidesData(type))
            return false;
        var isCollection = type is { Namespace: "System.Collections.Immutable" or "System.Collections.Frozen", IsNested: false };
        if (isCollection && type.GetInterface(typeof(IEnumerable<>).Name) is { } items)
            return IsImmutable(items.GenericTypeArguments[0], depth + 1);
        var isExact = depth == 0 || type.IsSealed;
        return isExact && FieldsOf(type).All(field => field.IsInitOnly && IsImmutable(field.FieldType, depth + 1));
    }

    /// <summary>True for a type with data that its fields do not show.</summary>
    private static bool HidesData(Type type)
    {
        var isKnown = Hiding.Contains(type.IsGenericType ? type.GetGenericTypeDefinition() : type);
        return isKnown || type.IsPointer || type.IsVariableBoundArray || type.IsDefined(typeof(InlineArrayAttribute));
    }

    /// <summary>A dictionary creates its <c>Keys</c> and <c>Values</c> when they are first read.</summary>
    private static bool IsCachedView(FieldInfo field) =>
        StateFields.IsOfPlatform(field.DeclaringType!) && field.FieldType.Name is "KeyCollection" or "ValueCollection";

    private void WatchContent(object? value, object? twin, string? name)
    {
        if (value is null || ReferenceEquals(value, twin) || _unwatchable is not null)
            return;
        var isHarmless = name is not null && KeepsNoData(value);
        if (isHarmless || !_seen.Add(value))
            return;
        var size = Math.Max(_seen.Count, _watched.Count + ((value as Array)?.Length ?? 0));
        var alike = twin?.GetType() == value.GetType() ? twin : null;
        if (HidesData(value.GetType()) || size > _maxValues)
            _unwatchable = name;
        else if (value is Array array)
            WatchItems(array, (Array?)alike, name!);
        else if (value is Delegate function)
            Array.ForEach(function.GetInvocationList(), each => WatchContent(each.Target, ((Delegate?)alike)?.Target, name));
        else
            WatchFields(value, alike, name);
    }

    private void WatchItems(Array array, Array? twin, string name)
    {
        foreach (var index in Enumerable.Range(0, array.Length))
        {
            _watched.Add((name, () => array.GetValue(index), array.GetValue(index)));
            WatchContent(array.GetValue(index), index < twin?.Length ? twin.GetValue(index) : null, name);
        }
    }

    private void WatchFields(object owner, object? twin, string? outer)
    {
        foreach (var field in _fieldsOf(owner.GetType()).Where(field => !IsCachedView(field)))
        {
            var name = outer ?? StateFields.NameOf(field);
            var value = field.GetValue(owner);
            if (!field.IsInitOnly && owner is not ValueType)      // a struct is watched as a whole
                _watched.Add((name, () => field.GetValue(owner), value));
            WatchContent(value, twin is null ? null : field.GetValue(twin), name);
        }
    }
}
