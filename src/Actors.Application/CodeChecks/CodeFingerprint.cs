using System.IO.Hashing;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;

namespace Actors;

/// <summary>A hash of some methods and their callees in the application. It has no token, version or number of the compiler.</summary>
internal sealed class CodeFingerprint(CodeWalk walk)
{
    /// <summary>Libraries call these, as a dictionary does for its keys.</summary>
    private static readonly string[] CalledBack =
        ["Equals", "GetHashCode", "CompareTo", "Compare", "ToString", "GetEnumerator", "MoveNext"];

    private readonly XxHash3 _hash = new();
    private readonly HashSet<MemberInfo> _seen = [];
    private readonly Queue<MemberInfo> _open = [];
    private readonly Dictionary<(Module, int), int> _generated = [];

    public static long Of(CodeWalk walk, IEnumerable<MethodBase> roots)
    {
        var fingerprint = new CodeFingerprint(walk);
        fingerprint.Include(roots);
        while (fingerprint._open.TryDequeue(out var next))
            fingerprint.Add(next);
        return (long)fingerprint._hash.GetCurrentHashAsUInt64();
    }

    // A local may bring a value from an earlier statement.
    private static List<IlInstruction> WithInputs(List<IlInstruction> code)
    {
        for (var next = 0; next < code.Count; next++)
            code.AddRange([.. code[next].Inputs.SelectMany(makers => makers).Except(code)]);
        return code;
    }

    private void Include(IEnumerable<MemberInfo> members)
    {
        foreach (var member in members.Where(_seen.Add))
            _open.Enqueue(member);
    }

    private void Add(MemberInfo member)
    {
        if (member is FieldInfo field)
        {
            foreach (var (_, code) in walk.InitializersAround(field).Where(each => each.Code.Exists(step => MayFill(step, field))))
                WithInputs(code).ForEach(Add);
        }
        else if (member is MethodBase method && walk.IsOfApplication(method.DeclaringType))
        {
            var compiled = walk.Read(method);
            Add(Describe(method));
            if (method.GetCustomAttribute<GeneratedRegexAttribute>() is { } regex)
                Add($"{regex.Pattern} {regex.Options}");
            compiled.Instructions.ForEach(Add);
            foreach (var clause in compiled.Body?.ExceptionHandlingClauses ?? [])
            {
                var caught = clause.Flags is ExceptionHandlingClauseOptions.Clause ? clause.CatchType : null;
                Add($"{clause.Flags} {clause.TryOffset} {clause.TryLength} {clause.HandlerOffset} {Describe(caught)}");
            }
        }
    }

    private bool MayFill(IlInstruction instruction, FieldInfo field)
    {
        var callee = instruction.Callee?.DeclaringType;
        return field.Equals(instruction.Operand) || (field.IsStatic ? callee == field.DeclaringType : walk.Classes.Contains(callee));
    }

    // Of the class's own constructors, only the parts count that fill a field which the code reads.
    private void Add(IlInstruction instruction)
    {
        Add($"{instruction.Code.Name} {Describe(instruction.Operand)}");
        Include(walk.TargetsOf(instruction).Where(target => !target.IsConstructor || !walk.Classes.Contains(target.DeclaringType)));
        if (instruction.Operand is FieldInfo field)
            Include([field]);

        // Code has the numbers of an enum. A library that gets its type may use the names.
        Type[] named = instruction.Operand is Type type ? [type] : (instruction.Callee as MethodInfo)?.GetGenericArguments() ?? [];
        foreach (var each in named.Where(each => each.IsEnum && walk.IsOfApplication(each)))
            Add(string.Join(',', Enum.GetValues(each).Cast<Enum>().Select(value => $"{value}={value:D}")));
    }

    private void Add(string line) => _hash.Append(Encoding.UTF8.GetBytes($"{line.Length} {line}"));

    private string Describe(object? operand) => operand switch
    {
        Type type => DescribeType(type),
        MethodBase method => $"{Describe(method.DeclaringType)}.{NameOf(method)}"
            + $"<{Describe(method.IsGenericMethod ? method.GetGenericArguments() : [])}>"
            + $"({Describe(Array.ConvertAll(method.GetParameters(), parameter => parameter.ParameterType))})",
        FieldInfo field => $"{Describe(field.DeclaringType)}.{NameOf(field)}",
        Array items => string.Join(',', items.Cast<object>().Select(Describe)),
        _ => FormattableString.Invariant($"{operand}"),
    };

    private string DescribeType(Type type)
    {
        if (type.GetElementType() is { } element)
            return $"{Describe(element)}{type.Name[element.Name.Length..]}";
        if (type.IsGenericParameter || type.IsFunctionPointer)
            return type.Name;
        if (walk.IsOfApplication(type) && _seen.Add(type))
        {
            var written = CodeWalk.MethodsOf(type).Where(method => !method.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false));
            Include(written.Where(method => CalledBack.Contains(method.Name.Split('.')[^1])));
        }

        return $"{Describe((object?)type.DeclaringType ?? type.Namespace)}.{NameOf(type)}<{Describe(type.GenericTypeArguments)}>";
    }

    // The compiler numbers its names through the whole class or assembly, so they get the number of their first use here.
    private string NameOf(MemberInfo member)
    {
        if (!CodeWalk.IsGenerated(member))
            return member.Name;
        _generated.TryAdd((member.Module, member.MetadataToken), _generated.Count);
        var inSource = member is FieldInfo && !char.IsDigit(member.Name[1]) ? member.Name.Split('>')[0] : "";
        return $"{_generated[(member.Module, member.MetadataToken)]}{inSource}";
    }
}
