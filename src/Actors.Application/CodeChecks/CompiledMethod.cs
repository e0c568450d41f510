using System.Reflection;
using System.Reflection.Emit;

namespace Actors;

/// <summary>One instruction of a <see cref="CompiledMethod"/>.</summary>
/// <param name="operand">A member, a text, a number, or the distances of a branch. Null for none, or if its assembly is missing.</param>
internal sealed class IlInstruction(int offset, OpCode code, object? operand, IlInstruction? previous)
{
    public int Offset => offset;

    public OpCode Code => code;

    /// <summary>The name without its form: <c>ldloc</c> for <c>ldloc.0</c> and <c>ldloc.s</c>.</summary>
    public string Kind { get; } = code.Name!.Split('.')[0];

    public object? Operand => operand;

    public IlInstruction? Previous => previous;

    public IlInstruction? Next { get; set; }

    /// <summary>The method or constructor that it calls; usually null.</summary>
    public MethodBase? Callee => code.FlowControl is FlowControl.Call ? operand as MethodBase : null;

    /// <summary>The number of the local or argument that it loads or stores.</summary>
    public int Slot => operand is long slot ? (int)slot : code.Name![^1] - '0';

    /// <summary>For each value that it takes, the instructions that may have made it. A receiver comes first.</summary>
    public IlInstruction[][] Inputs { get; set; } = [];

    /// <summary>The instructions that take its result, also through a local. A dropped result has none.</summary>
    public List<IlInstruction> Users { get; } = [];

    public IEnumerable<IlInstruction> Later()
    {
        for (var each = Next; each is not null; each = each.Next)
            yield return each;
    }
}

/// <summary>The IL of a method. ReadyToRun keeps it beside the machine code.</summary>
internal sealed class CompiledMethod
{
    private const byte Prefix = 0xFE;

    private static readonly Dictionary<short, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    public CompiledMethod(MethodBase method)
    {
        Method = method;
        Body = TryReadBody(method);
        using var reader = new BinaryReader(new MemoryStream(Body?.GetILAsByteArray() ?? []));
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            var offset = (int)reader.BaseStream.Position;
            var first = reader.ReadByte();
            var code = Codes[first == Prefix ? (short)((first << 8) | reader.ReadByte()) : first];
            Instructions.Add(new IlInstruction(offset, code, ReadOperand(code, reader), Instructions.LastOrDefault()));
            Instructions[^1].Previous?.Next = Instructions[^1];
        }

        ValueFlow.Connect(this);
    }

    public MethodBase Method { get; }

    /// <summary>Null for an abstract or external method, and for one that cannot run.</summary>
    public MethodBody? Body { get; }

    public List<IlInstruction> Instructions { get; } = [];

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

    private object? ReadOperand(OpCode code, BinaryReader reader) => code.OperandType switch
    {
        OperandType.InlineNone => null,
        OperandType.ShortInlineBrTarget => new int[] { reader.ReadSByte() },
        OperandType.InlineBrTarget => new[] { reader.ReadInt32() },
        OperandType.InlineSwitch => Enumerable.Range(0, reader.ReadInt32()).Select(_ => reader.ReadInt32()).ToArray(),
        OperandType.ShortInlineI or OperandType.ShortInlineVar => (long)reader.ReadByte(),
        OperandType.InlineVar => (long)reader.ReadUInt16(),
        OperandType.InlineI or OperandType.ShortInlineR => (long)reader.ReadInt32(),
        OperandType.InlineI8 or OperandType.InlineR => reader.ReadInt64(),
        OperandType.InlineString => Method.Module.ResolveString(reader.ReadInt32()),
        _ => Resolve(reader.ReadInt32()),
    };

    private MemberInfo? Resolve(int token)
    {
        try
        {
            var ofMethod = Method.IsGenericMethod ? Method.GetGenericArguments() : null;
            var member = Method.Module.ResolveMember(token, Method.DeclaringType!.GetGenericArguments(), ofMethod);

            // A signature loads its types when it is first read.
            _ = (member as MethodBase)?.GetParameters();
            _ = (member as FieldInfo)?.FieldType;
            return member;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;        // it is the signature of a function pointer, or names an assembly that is not deployed
        }
    }
}
