using System.Reflection;
using System.Reflection.Emit;
using Actors.Hosting;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>Finds the contracts of a typed state machine: its commands, its effects, and the keys and values of its collections.</summary>
/// <remarks>A class names its collections only in calls of protected methods. So they are found in its compiled code.</remarks>
internal static class MachineContracts
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>An instruction with a token has one byte and four more. The last one says which table the token means.</summary>
    private const int InstructionBytes = 5;

    private const byte GenericMethods = 0x2B;
    private const byte Texts = 0x70;

    public static IEnumerable<Contract> Of(string group, IEmitsEffects machine)
    {
        var (effect, command, codec) = machine.Contract;
        var type = machine.GetType();
        yield return OfValue(group, "command", command, codec, type);
        if (effect is not null)
            yield return OfValue(group, "effect", effect, codec, type);
        foreach (var (method, name) in CollectionsOf(type))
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

    private static ValueShapes? ShapesOf(IValueCodec codec) => (codec as LosslessJson)?.Shapes;

    private static IEnumerable<(MethodInfo Method, string? Name)> CollectionsOf(Type machine)
    {
        List<Type> types = [];
        for (var type = machine; type.Assembly != typeof(IValueCodec).Assembly; type = type.BaseType!)
            types.Add(type);

        // The compiler moves lambdas and iterators into nested classes.
        for (var next = 0; next < types.Count; next++)
            types.AddRange(types[next].GetNestedTypes(Declared));
        return types.SelectMany(type => type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared)))
            .SelectMany(CallsIn).Distinct();
    }

    private static IEnumerable<(MethodInfo Method, string? Name)> CallsIn(MethodBase caller)
    {
        var code = caller.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at <= code.Length - InstructionBytes; at++)
        {
            var isCall = IsAt(at, OpCodes.Call, GenericMethods) || IsAt(at, OpCodes.Callvirt, GenericMethods);
            if (!isCall || CollectionMethod(caller, TokenAt(at)) is not { } method)
                continue;
            var before = at - InstructionBytes;
            yield return (method, before >= 0 && IsAt(before, OpCodes.Ldstr, Texts) ? caller.Module.ResolveString(TokenAt(before)) : null);
        }

        bool IsAt(int at, OpCode instruction, byte table) => code[at] == instruction.Value && code[at + InstructionBytes - 1] == table;

        int TokenAt(int at) => BitConverter.ToInt32(code, at + 1);
    }

    private static MethodInfo? CollectionMethod(MethodBase caller, int token)
    {
        try
        {
            var ofMethod = caller.IsGenericMethod ? caller.GetGenericArguments() : null;
            var called = caller.Module.ResolveMethod(token, caller.DeclaringType!.GetGenericArguments(), ofMethod) as MethodInfo;
            var owner = called?.DeclaringType is { IsGenericType: true } type ? type.GetGenericTypeDefinition() : null;
            return owner == typeof(StateMachine<,>) ? called : null;
        }
        catch (Exception e) when (e is ArgumentException or BadImageFormatException or IOException or TypeLoadException)
        {
            return null;        // the bytes only look like a call, or it goes to an assembly that is not deployed
        }
    }
}
