using System.Collections.Concurrent;
using System.Reflection;
using Actors.Sharding;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Tells the fields with data from those with services, in the class of an entity and in the objects that it owns.</summary>
internal sealed class DataFields
{
    private static readonly string[] ServiceNamespaces = ["Microsoft.", "Akka.", "System.Net.", "System.Threading.", "System.Diagnostics."];

    private readonly ConcurrentDictionary<Type, FieldInfo[]> _fields = [];
    private readonly StateFields _stateFields = new([], includesIgnored: true);
    private readonly HashSet<Type> _injected;
    private readonly FieldInfo[] _changeable;

    public DataFields(Type entity, Type state)
    {
        const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        var parameters = StateFields.WithBases(entity).SelectMany(each => each.GetConstructors(Any)).SelectMany(one => one.GetParameters());
        _injected = [.. parameters.Select(parameter => parameter.ParameterType).Where(type => !type.IsValueType && type != typeof(string))];

        // A read-only field with a state holds the initial one, which Apply may change.
        _changeable = Array.FindAll(Of(entity), field => !field.IsInitOnly || !(field.FieldType == state || IsConstant(field.FieldType)));
    }

    /// <summary>Those with <see cref="DerivedAttribute"/> are left out too.</summary>
    public FieldInfo[] Of(Type type) =>
        _fields.GetOrAdd(type, static (type, self) => Array.FindAll(self._stateFields.Of(type), self.HoldsData), this);

    /// <summary>Null for the usual class, which has no data beside its state.</summary>
    public FieldWatch? Watch(DurableEntity entity) =>
        _changeable.Length == 0 ? null : new FieldWatch(entity, type => type == entity.GetType() ? _changeable : Of(type));

    private static bool IsConstant(Type type) => (type.IsSealed || type.IsValueType) && FieldWatch.IsImmutable(type);

    private bool HoldsData(FieldInfo field)
    {
        var type = field.FieldType;
        if (field.DeclaringType!.Assembly == typeof(DurableEntity).Assembly)
            return false;
        if (StateFields.IsOfPlatform(field.DeclaringType) || type.IsValueType)
            return true;
        if (CollectionType.Of(type).IsFinite)
            return !_injected.Contains(type) || !field.DeclaringType.IsSubclassOf(typeof(DurableEntity));
        var isOfFramework = Array.Exists(ServiceNamespaces, name => $"{type.Namespace}.".StartsWith(name, StringComparison.Ordinal));
        var isService = _injected.Contains(type) || type.IsAssignableTo(typeof(IDisposable)) || type.IsAssignableTo(typeof(Delegate));
        return !isOfFramework && !isService && !(type.IsInterface && field.IsInitOnly);
    }
}
