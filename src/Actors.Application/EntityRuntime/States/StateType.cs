using System.Reflection;
using Actors.Sharding;

namespace Actors.EntityRuntime;

/// <summary>What reflection tells of the state of an entity.</summary>
internal sealed class StateType(Type type)
{
    private readonly ConstructorInfo? _constructor =
        Array.Find(type.GetConstructors(), constructor => constructor.GetParameters().All(parameter => parameter.IsOptional));

    private readonly bool _isImmutable = !type.IsAbstract && type != typeof(object) && FieldWatch.IsImmutable(type);

    public Type Type => type;

    public bool CanCreate => _constructor is not null || type.IsValueType;

    /// <summary>True when a reference to the old state undoes a request. A subtype may have mutable members.</summary>
    public bool IsImmutable(object state) => _isImmutable && state.GetType() == type;

    public object Create() =>
        _constructor?.Invoke([.. _constructor.GetParameters().Select(_ => Type.Missing)]) ?? Activator.CreateInstance(type)!;
}
