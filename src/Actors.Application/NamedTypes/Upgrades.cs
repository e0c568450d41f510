using System.Reflection;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace Actors.Hosting.NamedTypes;

/// <summary>Turns a value of one named type into a value of the type that replaces it.</summary>
/// <param name="Names">The two declared names. The hashes of snapshots cover this text, so its form stays.</param>
/// <param name="Code">The application's function behind <paramref name="Convert"/>.</param>
internal sealed record UpgradeStep(Type Old, Type New, string Names, Func<object, object?> Convert, MethodInfo Code);

/// <summary>The upgrades of an application. They change what a reader gets, and never what is stored or sent.</summary>
internal sealed class Upgrades : Setup
{
    private static readonly Type[] AnyType = [typeof(object)];

    private readonly Dictionary<Type, UpgradeStep> _steps = [];

    public bool IsEmpty => _steps.Count == 0;

    /// <summary>The same for each order of the calls.</summary>
    public IEnumerable<string> Names => _steps.Values.Select(step => step.Names).Order(StringComparer.Ordinal);

    /// <summary>The old types.</summary>
    public IEnumerable<Type> Replaced => _steps.Keys;

    /// <exception cref="ConfigurationException">The old type has an upgrade already, or the step closes a cycle.</exception>
    public void Add(UpgradeStep step)
    {
        if (_steps.TryGetValue(step.Old, out var earlier))
            throw new ConfigurationException($"{step.Old.Name} has two upgrades, to {earlier.New.Name} and to {step.New.Name}: keep one");
        List<Type> chain = [.. ChainFrom(step.New)];
        if (chain.Contains(step.Old))
        {
            var cycle = string.Join(" to ", chain.Prepend(step.Old).Select(type => type.Name));
            throw new ConfigurationException($"the upgrades lead from {cycle}: let them end at the newest type");
        }

        _steps[step.Old] = step;
    }

    /// <summary>The functions of the upgrades that can lead to a type that <paramref name="isRead"/> accepts, in a fixed order.</summary>
    public IEnumerable<MethodInfo> CodeFor(Func<Type, bool> isRead) =>
        _steps.Values.Where(step => ChainFrom(step.New).Any(isRead)).OrderBy(step => step.Names, StringComparer.Ordinal)
            .Select(step => step.Code);

    public bool Replaces(Type type) => _steps.ContainsKey(type);

    /// <summary>The type itself, and then each newer one.</summary>
    public IEnumerable<Type> ChainFrom(Type type)
    {
        for (var next = type; next is not null; next = _steps.GetValueOrDefault(next)?.New)
            yield return next;
    }

    /// <inheritdoc cref="ToReadable" path="/exception"/>
    public object ToNewest(object value) => ToReadable(value, AnyType);

    /// <summary>Upgrades a value until it has exactly one of the types. Failing that, to the newest one that derives from any.</summary>
    /// <exception cref="InvalidOperationException">An upgrade has thrown, or has returned null.</exception>
    public object ToReadable(object value, Type[] readable)
    {
        var best = value;
        for (var type = value.GetType(); _steps.TryGetValue(type, out var step) && !readable.Contains(type); type = step.New)
        {
            value = Run(step, value);
            if (Array.Exists(readable, step.New.IsAssignableTo))
                best = value;
        }

        return best;
    }

    private static object Run(UpgradeStep step, object old)
    {
        object? upgraded;
        try
        {
            upgraded = step.Convert(old);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw Failed(step, $"has thrown {e.GetType().Name} ({e.Message.ReplaceLineEndings(" ")})", e);
        }

        return upgraded ?? throw Failed(step, "has returned null", cause: null);
    }

    private static InvalidOperationException Failed(UpgradeStep step, string problem, Exception? cause) =>
        new($"the upgrade of {step.Old.Name} {problem}: let it return a {step.New.Name} for each value", cause);
}
