using System.IO.Hashing;
using System.Reflection;
using System.Text;
using Actors.Sharding;
using Actors.Typed.RoundTrips;

namespace Actors.Durable;

/// <summary>What reflection tells of the state of an entity.</summary>
internal sealed class StateType(Type type)
{
    private const int MaxTypes = 200;

    private readonly ConstructorInfo? _constructor =
        Array.Find(type.GetConstructors(), constructor => constructor.GetParameters().All(parameter => parameter.IsOptional));

    public Type Type => type;

    /// <summary>True when a reference to the old state undoes a request.</summary>
    public bool IsImmutable { get; } = !type.IsAbstract && type != typeof(object) && FieldWatch.IsImmutable(type);

    /// <summary>Changes with the members. JSON would read an old snapshot, and silently leave a new member empty.</summary>
    public long Shape { get; } = (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(Describe(type, seen: [])));

    public bool CanCreate => _constructor is not null || type.IsValueType;

    public object Create() =>
        _constructor?.Invoke([.. _constructor.GetParameters().Select(_ => Type.Missing)]) ?? Activator.CreateInstance(type)!;

    private static string Describe(Type type, HashSet<Type> seen)
    {
        if (type.GetElementType() is { } element)
            return $"{Describe(element, seen)}[]";
        if (StateFields.IsOfPlatform(type))
            return $"{type.Name}<{string.Join(',', type.GenericTypeArguments.Select(argument => Describe(argument, seen)))}>";
        if (type.IsEnum)
            return string.Join(',', Enum.GetNames(type));
        if (seen.Count == MaxTypes || !seen.Add(type))
            return "";
        return $"({string.Join(',', new StateFields([]).Of(type).Select(field => $"{field.Name}:{Describe(field.FieldType, seen)}"))})";
    }
}
