using System.Reflection;
using Actors.Sharding;
using Actors.Typed;

namespace Actors.EntityRuntime;

/// <summary>What reflection tells of the state of an entity.</summary>
internal sealed class StateType(Type type)
{
    private readonly Type[] _immutable =
        Array.FindAll(UnionType.CasesOf(type), each => !each.IsAbstract && each != typeof(object) && FieldWatch.IsImmutable(each));

    public Type Type => type;

    /// <summary>The runtime sees a union only as its case.</summary>
    public Type[] Cases { get; } = UnionType.CasesOf(type);

    /// <summary>The one that needs no arguments, or null.</summary>
    public ConstructorInfo? Constructor { get; } =
        Array.Find(type.GetConstructors(), constructor => constructor.GetParameters().All(parameter => parameter.IsOptional));

    public bool CanCreate => !UnionType.Is(type) && (Constructor is not null || type.IsValueType);

    public bool Holds(Type value) => Array.Exists(Cases, value.IsAssignableTo);

    /// <summary>True when a reference to the old state undoes a request. A subtype may have mutable members.</summary>
    public bool IsImmutable(object state) => _immutable.Contains(state.GetType());

    public object Create() =>
        Constructor?.Invoke([.. Constructor.GetParameters().Select(_ => Type.Missing)]) ?? Activator.CreateInstance(type)!;
}
