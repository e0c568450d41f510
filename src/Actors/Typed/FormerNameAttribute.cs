using System.Collections.Concurrent;
using System.Reflection;

namespace Actors.Typed;

/// <summary>Lets a renamed collection or counter of a state machine keep its data. The data and the tools keep the former name.</summary>
/// <param name="name">The name in the code.</param>
/// <param name="formerName">The name under which the data is stored.</param>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class FormerNameAttribute(string name, string formerName) : Attribute
{
    private static readonly ConcurrentDictionary<Type, FormerNameAttribute[]> ByMachine = [];

    /// <summary>The name in the code.</summary>
    public string Name => name;

    /// <summary>The name under which the data is stored.</summary>
    public string FormerName => formerName;

    internal static FormerNameAttribute[] Of(Type machine) =>
        ByMachine.GetOrAdd(machine, static type => [.. type.GetCustomAttributes<FormerNameAttribute>()]);

    internal static string StoredNameOf(string name, FormerNameAttribute[] renames)
    {
        foreach (var rename in renames)
        {
            if (rename.Name == name)
                return rename.FormerName;
        }

        return name;
    }
}
