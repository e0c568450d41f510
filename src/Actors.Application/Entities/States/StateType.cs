using System.Reflection;
using Actors.Sharding;
using Actors.Typed;

namespace Actors.EntityRuntime;

/// <summary>What reflection tells of the state of an entity.</summary>
internal sealed class StateType(Type type)
{
    private readonly ConstructorInfo? _constructor =
        Array.Find(type.GetConstructors(), constructor => constructor.GetParameters().All(parameter => parameter.IsOptional));

    private readonly Type[] _immutable =
        Array.FindAll(UnionType.CasesOf(type), each => !each.IsAbstract && each != typeof(object) && FieldWatch.IsImmutable(each));

    public Type Type => type;

    /// <summary>The runtime sees a union only as its case.</summary>
    public Type[] Cases { get; } = UnionType.CasesOf(type);

    public bool CanCreate => !UnionType.Is(type) && (_constructor is not null || type.IsValueType);

    public bool Holds(Type value) => Array.Exists(Cases, value.IsAssignableTo);

    /// <summary>True when a reference to the old state undoes a request. A subtype may have mutable members.</summary>
    public bool IsImmutable(object state) => _immutable.Contains(state.GetType());

    public object Create() =>
        _constructor?.Invoke([.. _constructor.GetParameters().Select(_ => Type.Missing)]) ?? Activator.CreateInstance(type)!;
}
