using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Actors.Replication;
using Actors.Replication.PrimaryBackup;

namespace Actors.Hosting;

/// <summary>Compiles methods before their first call, with all that they call in their assembly. It runs none of them.</summary>
/// <remarks>A backup has never run the code of a primary. On a busy machine, compiling it would take most of a failover.</remarks>
internal sealed class Precompiler(Assembly assembly)
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    private static readonly Dictionary<short, OperandType> Operands = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value, code => code.OperandType);

    private static bool HasStarted;

    private readonly HashSet<MethodBase> _seen = [];
    private readonly Queue<MethodBase> _waiting = new();

    /// <summary>Compiles the code of a failover in the background, once for each process.</summary>
    public static void PrepareFailover()
    {
        if (Interlocked.Exchange(ref HasStarted, true))
            return;
        var compiler = new Precompiler(typeof(Replica).Assembly);
        _ = Task.Factory.StartNew(
            () => compiler.Compile(typeof(PrimaryBackupReplica), typeof(ReplicationCodec)),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>The base classes count too, because calls through an interface cannot be followed.</summary>
    public void Compile(params IEnumerable<Type> types)
    {
        foreach (var method in types.SelectMany(WithBaseClasses).SelectMany(type => type.GetMethods(Declared)))
            Add(method);
        while (_waiting.TryDequeue(out var method))
        {
            if (method.GetMethodBody()?.GetILAsByteArray() is not { } code)
                continue;
            var (ofType, ofMethod) = (method.DeclaringType!.GenericTypeArguments, ArgumentsOf(method));
            method.MethodHandle.GetFunctionPointer();       // the runtime skips a virtual method that has no entry point yet
            RuntimeHelpers.PrepareMethod(method.MethodHandle, [.. ofType.Concat(ofMethod).Select(type => type.TypeHandle)]);
            foreach (var token in MethodTokens(code))
                Add(method.Module.ResolveMethod(token, ofType, ofMethod)!);
        }
    }

    private static IEnumerable<Type> WithBaseClasses(Type? type) => type is null ? [] : [type, .. WithBaseClasses(type.BaseType)];

    private void Add(MethodBase method)
    {
        if (method.ContainsGenericParameters || method.DeclaringType is not { } type)
            return;
        // The framework comes compiled, except for generic code over structs that it does not know.
        var needsCode = type.Assembly == assembly || type.GenericTypeArguments.Concat(ArgumentsOf(method)).Any(IsOwnStruct);
        if (!needsCode || !_seen.Add(method))
            return;
        _waiting.Enqueue(method);
        if (method.IsConstructor && type.GetMethod("MoveNext", Declared, Type.EmptyTypes) is { } next)
            Add(next);      // an iterator is called only through an interface
    }

    private bool IsOwnStruct(Type type) => type.IsValueType && (type.Assembly == assembly || type.GenericTypeArguments.Any(IsOwnStruct));

    private static Type[] ArgumentsOf(MethodBase method) => method.IsGenericMethod ? method.GetGenericArguments() : [];

    private static IEnumerable<int> MethodTokens(byte[] code)
    {
        for (var at = 0; at < code.Length;)
        {
            short value = code[at++];
            var operand = Operands[value == OpCodes.Prefix1.Value ? unchecked((short)((value << 8) | code[at++])) : value];
            if (operand is OperandType.InlineMethod)
                yield return BitConverter.ToInt32(code, at);
            at += operand switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(code, at)),
                _ => 4,
            };
        }
    }
}
