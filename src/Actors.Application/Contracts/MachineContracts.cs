using System.Reflection;
using Actors.Hosting;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.RoundTrips;
using Akka.Configuration;

namespace Actors.Contracts;

/// <summary>A program has a type that <see cref="SupportedKinds"/> refuses, or code that splits replicas, so it must not serve.</summary>
internal sealed class UnsupportedTypeException(string message) : ConfigurationException(message);

/// <summary>Finds the contracts of a typed state machine: its commands, its effects, and the keys and values of its collections.</summary>
/// <remarks>A class names its collections only in calls of protected methods. So they are found in its compiled code.</remarks>
internal static class MachineContracts
{
    public static IEnumerable<Contract> Of(string group, IEmitsEffects machine)
    {
        var (effect, command, codec) = machine.Contract;
        var type = machine.GetType();
        if (machine is IMayRunOnce { RunsOnce: false } && MachineDeterminism.WhyReplicasDiffer(group, type) is { } reason)
            throw new UnsupportedTypeException(reason);
        MachineFields.RequireNoState(group, type);
        var collections = CollectionsOf(type).Where(each => each.Method.IsGenericMethod).ToList();
        var stored = collections.SelectMany(each => each.Method.GetGenericArguments());
        RequireSupported(group, [command, machine.ReplyType, effect, .. stored], ShapesOf(codec));
        yield return OfValue(group, "command", command, codec, type);
        if (effect is not null)
            yield return OfValue(group, "effect", effect, codec, type);
        foreach (var (method, name) in collections)
        {
            // A computed name is not known, so the types stand for it.
            var arguments = method.GetGenericArguments();
            var site = new ChangeSite(type, name ?? $"*{string.Join(',', arguments.Select(KeyedGroup.TextOf))}");
            var prefix = $"{group}/{method.Name.ToLowerInvariant()}/{SchemaText.Escape(site.Name)}";
            var shapes = method.ContainsGenericParameters ? null : ShapesOf(codec);
            if (method.Name is not "List")
                yield return new Contract($"{prefix}/key", arguments[0], shapes, site, isKey: true);
            if (method.Name is not "Set")
                yield return new Contract($"{prefix}/value", arguments[^1], shapes, site);
        }
    }

    /// <param name="role">The end of the contract's name.</param>
    /// <param name="owner">The class whose attribute may mark a change of the whole value.</param>
    public static Contract OfValue(string group, string role, Type type, IValueCodec codec, Type owner) =>
        new($"{group}/{role}", type, ShapesOf(codec), new ChangeSite(owner, role));

    /// <summary>The collections and counters, with the names of their data. A computed name is null.</summary>
    public static IEnumerable<(MethodInfo Method, string? Name)> CollectionsOf(Type machine)
    {
        var walk = new CodeWalk(machine);
        var calls = walk.OwnMethods().SelectMany(method => walk.Read(method).Instructions).Where(each => IsCollection(each.Callee));
        return calls.Select(call => ((MethodInfo)call.Callee!, StoredNameOf(call.Previous?.Operand as string, machine))).Distinct();
    }

    /// <summary>Also the constant names that reach their call through a field, a property or a helper.</summary>
    public static IEnumerable<(MethodInfo Method, string Name)> NamesOf(Type machine)
    {
        var walk = new CodeWalk(machine);
        var texts = new ConstantTexts(walk);
        return
            from method in walk.OwnMethods()
            from call in walk.Read(method).Instructions.Where(each => IsCollection(each.Callee))
            from name in texts.Of(method, call.Inputs.LastOrDefault() ?? [])
            select ((MethodInfo)call.Callee!, StoredNameOf(name, machine)!);
    }

    private static string? StoredNameOf(string? name, Type machine) =>
        name is null ? null : FormerNameAttribute.StoredNameOf(name, FormerNameAttribute.Of(machine));

    private static void RequireSupported(string group, Type?[] types, ValueShapes? shapes)
    {
        foreach (var type in types.OfType<Type>().Where(each => !each.ContainsGenericParameters))
        {
            if (shapes is not null && (shapes.WhyUnsupported(type) ?? TypeLosses.FirstWithin(type, shapes)) is { } reason)
                throw new UnsupportedTypeException($"the state machine of '{group}' cannot use {type.Name}: {reason}");
        }
    }

    private static ValueShapes? ShapesOf(IValueCodec codec) => (codec as LosslessJson)?.Shapes;

    private static bool IsCollection(MethodBase? called) =>
        called is MethodInfo { Name: "Dictionary" or "List" or "Set" or "Counter", DeclaringType: { IsGenericType: true } owner }
        && owner.GetGenericTypeDefinition() == typeof(StateMachine<,>);
}
