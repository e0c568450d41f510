namespace Actors.Replication;

/// <summary>The name of a state machine in backups, so that its class can be renamed. The default is the class's full name.</summary>
/// <remarks>
/// A backup fits if it has this name, a former one, or the class's full name. Assembly versions do not count. After a change of this
/// name, an earlier release restores the new backups only if it lists the new name too. A derived class does not inherit the attribute.
/// </remarks>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class StateMachineNameAttribute : Attribute
{
    /// <summary>Declares the names.</summary>
    /// <exception cref="ArgumentException">A name is empty.</exception>
    public StateMachineNameAttribute(string name, params string[] formerNames)
    {
        if (formerNames.Append(name).Any(string.IsNullOrWhiteSpace))
            throw new ArgumentException("[StateMachineName] has an empty name: write one such as \"shop.stock\"");
        Name = name;
        FormerNames = formerNames;
    }

    /// <summary>The name that new backups get.</summary>
    public string Name { get; }

    /// <summary>The other names that backups of this state machine may have.</summary>
    public IReadOnlyList<string> FormerNames { get; }
}
