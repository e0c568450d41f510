using System.Reflection;

namespace Actors.Simulator;

/// <summary>Names a method as its author wrote it.</summary>
internal static class MethodNames
{
    // The compiler moves an async method or a lambda into a nested class, and keeps its name in angle brackets.
    public static string Of(MethodBase method)
    {
        if (method.DeclaringType is not { } type)
            return method.Name;
        var name = method.Name is "MoveNext" ? type.Name : method.Name;
        while (type is { Name: ['<', ..], DeclaringType: { } outer })
            type = outer;
        return $"{Of(type)}.{name.TrimStart('<').Split('>')[0]}";
    }

    /// <summary>Without type arguments.</summary>
    public static string Of(Type type) => $"{(type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName}";
}
