using System.Reflection;
using System.Reflection.Emit;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors;

/// <summary>Finds the instructions with a token in a method of the application. Other bytes may look like one by chance.</summary>
internal sealed class CompiledMethod(MethodBase method)
{
    /// <summary>Such an instruction has one byte and four more. The last one says which table the token means.</summary>
    private const int InstructionBytes = 5;

    private const byte Texts = 0x70;
    private const BindingFlags Declared = StateFields.Own | BindingFlags.Static;

    /// <summary>Those of types and methods: defined here, elsewhere, or generic.</summary>
    private static readonly byte[] Tables = [0x01, 0x02, 0x06, 0x0A, 0x1B, 0x2B];

    private readonly byte[] _code = TryReadBody(method)?.GetILAsByteArray() ?? [];

    /// <summary>The methods and constructors of a class, and of its base classes in the application.</summary>
    public static IEnumerable<CompiledMethod> AllOf(Type owner)
    {
        List<Type> types = [.. StateFields.WithBases(owner).TakeWhile(IsOfApplication)];

        // The compiler moves lambdas and iterators into nested classes.
        for (var next = 0; next < types.Count; next++)
            types.AddRange(types[next].GetNestedTypes(Declared));
        return types.SelectMany(type => type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared)))
            .Select(each => new CompiledMethod(each));
    }

    /// <summary>As <see cref="AllOf"/>, and the methods that these call in the class's assembly, also through others.</summary>
    public static IEnumerable<CompiledMethod> WithCallees(Type owner)
    {
        List<CompiledMethod> methods = [.. AllOf(owner)];
        HashSet<int> seen = [];
        for (var next = 0; next < methods.Count; next++)
        {
            var called = methods[next].Operands(OpCodes.Call, OpCodes.Callvirt).Select(call => call.Member).OfType<MethodBase>();
            foreach (var callee in called.Where(IsHelper).Where(callee => seen.Add(callee.MetadataToken)))
                methods.Add(new CompiledMethod(callee));
        }

        return methods;

        // A union's own members look at its value.
        bool IsHelper(MethodBase callee) => callee.Module == owner.Module && !UnionType.Is(callee.DeclaringType!);
    }

    /// <summary>The methods and types that the instructions name, in the order of the code.</summary>
    public IEnumerable<(int Place, MemberInfo Member)> Operands(params OpCode[] instructions)
    {
        for (var at = 0; at <= _code.Length - InstructionBytes; at++)
        {
            var fits = Array.Exists(instructions, each => each.Value == _code[at]) && Tables.Contains(_code[at + InstructionBytes - 1]);
            if (fits && MemberAt(at) is { } member)
                yield return (at, member);
        }
    }

    /// <summary>The literal text that the instruction before this place loads. Null after any other instruction.</summary>
    public string? TextBefore(int place)
    {
        var at = place - InstructionBytes;
        var isText = at >= 0 && _code[at] == OpCodes.Ldstr.Value && _code[place - 1] == Texts;
        return isText ? method.Module.ResolveString(TokenAt(at)) : null;
    }

    private static MethodBody? TryReadBody(MethodBase method)
    {
        try
        {
            return method.GetMethodBody();
        }
        catch (Exception e) when (e is IOException or TypeLoadException)
        {
            return null;        // a local has a type from an assembly that is not deployed
        }
    }

    private static bool IsOfApplication(Type type) =>
        !StateFields.IsOfPlatform(type) && type.Assembly != typeof(StateFields).Assembly && type.Assembly != typeof(EntityRef).Assembly;

    private int TokenAt(int at) => BitConverter.ToInt32(_code, at + 1);

    private MemberInfo? MemberAt(int at)
    {
        try
        {
            var ofMethod = method.IsGenericMethod ? method.GetGenericArguments() : null;
            return method.Module.ResolveMember(TokenAt(at), method.DeclaringType!.GetGenericArguments(), ofMethod);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;        // the bytes only look like that instruction, or it names an assembly that is not deployed
        }
    }
}
