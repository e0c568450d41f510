using System.Reflection;
using Actors.Hosting;
using Actors.Typed.RoundTrips;

namespace Actors;

/// <summary>Finds the code of the application that a class can run. The README has the rules.</summary>
/// <param name="state">A further type whose methods the class may call by name, as with <c>dynamic</c>.</param>
internal sealed class CodeWalk(Type owner, Type? state = null)
{
    public const BindingFlags Declared = StateFields.Own | BindingFlags.Static;

    /// <summary>A generic method may call itself with ever deeper arguments.</summary>
    private const int MaxGenericDepth = 6;

    private static readonly Assembly[] Product =
        [typeof(StateFields).Assembly, typeof(NameAttribute).Assembly, typeof(NodePlan).Assembly, typeof(EntityRef).Assembly];

    private readonly Dictionary<MethodBase, CompiledMethod> _methods = [];
    private readonly Dictionary<Assembly, bool> _isOfApplication = [];
    private readonly Dictionary<Type, Type[]> _subtypes = [];

    /// <summary>The class, and its base classes in the application.</summary>
    public Type[] Classes => field ??= [.. StateFields.WithBases(owner).TakeWhile(IsOfApplication)];

    /// <summary>True for what the compiler has named: lambdas, local functions, closures, and the fields of properties.</summary>
    public static bool IsGenerated(MemberInfo member) => member.Name.StartsWith('<');

    public static IEnumerable<MethodBase> MethodsOf(Type type) =>
        type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared)).OrderBy(each => each.Name, StringComparer.Ordinal);

    /// <summary>An attribute of a property also marks its accessors and its field.</summary>
    public static bool Has<TAttribute>(MemberInfo member)
    {
        var name = member is MethodInfo { IsSpecialName: true } ? member.Name.Split('_', 2)[^1] : StateFields.NameOf(member);
        var properties = member.DeclaringType!.GetMember(name, MemberTypes.Property, Declared);
        return properties.Append(member).Any(each => each.IsDefined(typeof(TAttribute), inherit: false));
    }

    /// <summary>The method as the source has it, also for a lambda or iterator inside it.</summary>
    public static string NameOf(MethodBase method)
    {
        var type = method.DeclaringType!;
        var name = IsGenerated(method) || !IsGenerated(type) ? method.Name : type.Name;
        while (IsGenerated(type) && type.DeclaringType is { } outer)
            type = outer;
        var inSource = name.TrimStart('<').Split('>')[0].Replace("get_", "", StringComparison.Ordinal);
        return method is ConstructorInfo ? $"the constructor of {type.Name.Split('`')[0]}" : $"{type.Name.Split('`')[0]}.{inSource}";
    }

    /// <summary>False for .NET, Akka, this product, and each library that is signed with another key than the class.</summary>
    public bool IsOfApplication(Type? type)
    {
        if (type is null || StateFields.IsOfPlatform(type) || Product.Contains(type.Assembly))
            return false;
        if (_isOfApplication.TryGetValue(type.Assembly, out var known))
            return known;
        var name = type.Assembly.GetName();
        var key = name.GetPublicKeyToken().AsSpan();
        var hasOwnKey = key.IsEmpty || key.SequenceEqual(owner.Assembly.GetName().GetPublicKeyToken());
        return _isOfApplication[type.Assembly] = hasOwnKey && !name.Name!.StartsWith("Akka.", StringComparison.Ordinal);
    }

    /// <summary>True for the <see cref="Classes"/>, and the types inside them.</summary>
    public bool IsOwn(Type? type) => type is not null && (Classes.Any(type.HasSameMetadataDefinitionAs) || IsOwn(type.DeclaringType));

    public CompiledMethod Read(MethodBase method) =>
        _methods.TryGetValue(method, out var known) ? known : _methods[method] = new CompiledMethod(method);

    /// <summary>All methods and constructors of the <see cref="Classes"/> and of the types inside them, and so their lambdas.</summary>
    public IEnumerable<MethodBase> OwnMethods()
    {
        List<Type> types = [.. Classes];
        for (var next = 0; next < types.Count; next++)
            types.AddRange(types[next].GetNestedTypes(Declared));
        return types.SelectMany(MethodsOf);
    }

    /// <summary>The methods with these names by which the class overrides one of this product.</summary>
    public IEnumerable<MethodBase> Overrides(params string[] names) => Classes.SelectMany(MethodsOf).OfType<MethodInfo>()
        .Where(method => names.Contains(method.Name) && Product.Contains(method.GetBaseDefinition().DeclaringType!.Assembly))
        .DistinctBy(method => method.GetBaseDefinition().MetadataToken);

    /// <summary>The methods themselves and their callees, also through others, as far as <paramref name="follows"/> allows.</summary>
    public List<CompiledMethod> From(IEnumerable<MethodBase> roots, Func<MethodBase, bool> follows)
    {
        HashSet<MethodBase> seen = [];
        List<CompiledMethod> found = [.. Unseen(roots)];
        for (var next = 0; next < found.Count; next++)
            found.AddRange(Unseen(found[next].Instructions.SelectMany(TargetsOf)));
        return found;

        IEnumerable<CompiledMethod> Unseen(IEnumerable<MethodBase> methods) => methods.Where(seen.Add).Where(follows).Select(Read);
    }

    /// <summary>The methods of the application that may run because of an instruction. A lambda counts where it is made.</summary>
    public IEnumerable<MethodBase> TargetsOf(IlInstruction instruction)
    {
        var targets = instruction.Operand switch
        {
            MethodInfo { IsVirtual: true } method when instruction.Kind is "callvirt" or "ldvirtftn" || method.IsStatic =>
                Dispatch(method, instruction.Previous is { Kind: "constrained", Operand: Type receiver } ? receiver : null),
            MethodBase method => [method],

            // An iterator or async method only starts its state machine. With runtime async, there is none.
            FieldInfo { Name: "<>1__state" } field when instruction.Kind is "stfld" => MethodsOf(field.DeclaringType!),
            string name when instruction.Users.Exists(user => user.Callee?.Name is "InvokeMember" or "GetMethod") =>
                Classes.Concat(StateFields.WithBases(state ?? owner)).SelectMany(MethodsOf).Where(method => method.Name == name),
            _ => [],
        };
        return targets.Where(target => IsOfApplication(target.DeclaringType)).Select(Bounded);
    }

    /// <summary>The application's overrides of <c>ToString</c> that a library may call for an instruction.</summary>
    public IEnumerable<MethodBase> FormattersOf(IlInstruction instruction) => LibraryCalls.FormattedBy(instruction)
        .SelectMany(type => Dispatch(typeof(object).GetMethod(nameof(ToString))!, type))
        .Where(target => IsOfApplication(target.DeclaringType));

    /// <summary>The constructors that can give a field of the application its first value, cut after each field.</summary>
    public IEnumerable<(MethodBase Constructor, List<IlInstruction> Code)> InitializersAround(FieldInfo field)
    {
        var type = field.DeclaringType!;
        if (!IsOfApplication(type) || IsGenerated(type) || IsService(field))
            yield break;
        var owners = !field.IsStatic && Classes.Contains(type) ? Classes : [type];
        var constructors = owners.SelectMany(each => each.GetConstructors(Declared));
        foreach (var constructor in constructors.Where(each => each.IsStatic == field.IsStatic))
        {
            List<IlInstruction> code = [];
            foreach (var each in Read(constructor).Instructions)
            {
                code.Add(each);
                var stored = each.Kind is "stfld" or "stsfld" ? each.Operand as FieldInfo : null;
                if (stored?.DeclaringType != constructor.DeclaringType && each.Kind is not "ret")
                    continue;
                yield return (constructor, code);
                code = [];
            }
        }
    }

    /// <summary>True for a field of the class with an object that its constructor gets.</summary>
    public bool IsService(FieldInfo field)
    {
        var type = field.FieldType;
        if (type.IsValueType || type == typeof(string) || !Classes.Contains(field.DeclaringType))
            return false;
        return Classes.SelectMany(each => each.GetConstructors(Declared)).SelectMany(each => each.GetParameters())
            .Any(parameter => parameter.ParameterType == type);
    }

    private static int DepthOf(Type type) =>
        1 + (type.GetElementType() is { } element ? [element] : type.GenericTypeArguments).Select(DepthOf).DefaultIfEmpty().Max();

    private static MethodBase Bounded(MethodBase method)
    {
        Type[] types = [method.DeclaringType!, .. method.IsGenericMethod ? method.GetGenericArguments() : []];
        return types.Max(DepthOf) > MaxGenericDepth ? method.Module.ResolveMethod(method.MetadataToken)! : method;
    }

    // An open type stands for all its instances.
    private static Type? FindBase(Type type, Type wanted) => StateFields.WithBases(type).Concat(type.GetInterfaces())
        .FirstOrDefault(each => each.ContainsGenericParameters ? each.HasSameMetadataDefinitionAs(wanted) : each == wanted);

    private static MethodInfo? ImplementationIn(Type type, MethodInfo method)
    {
        if (FindBase(type, method.DeclaringType!) is { IsInterface: true } contract)
        {
            var map = type.GetInterfaceMap(contract);
            return map.TargetMethods.ElementAtOrDefault(Array.FindIndex(map.InterfaceMethods, method.HasSameMetadataDefinitionAs));
        }

        // An override with a covariant result has no base definition.
        var parameters = method.GetParameters().Select(each => each.ParameterType);
        return StateFields.WithBases(type).SelectMany(each => each.GetMember(method.Name, MemberTypes.Method, Declared)).Cast<MethodInfo>()
            .FirstOrDefault(each => each.GetBaseDefinition().HasSameMetadataDefinitionAs(method.GetBaseDefinition())
                || (each.IsVirtual && each.GetParameters().Select(parameter => parameter.ParameterType).SequenceEqual(parameters)));
    }

    private IEnumerable<MethodBase> Dispatch(MethodInfo method, Type? receiver)
    {
        var declared = receiver is { IsGenericParameter: false } ? receiver : method.DeclaringType!;
        if (!IsOfApplication(declared))
            return [];
        var types = Classes.Contains(declared) ? [owner] : SubtypesOf(declared);
        return types.Select(type => ImplementationIn(type, method)).OfType<MethodInfo>()
            .Select(each => each.IsGenericMethodDefinition ? each.MakeGenericMethod(method.GetGenericArguments()) : each);
    }

    private Type[] SubtypesOf(Type type)
    {
        if (type.IsSealed)
            return [type];
        if (_subtypes.TryGetValue(type, out var known))
            return known;
        var candidates = new[] { owner.Assembly, type.Assembly }.Distinct().SelectMany(NamedAssemblies.TypesOf);
        var subtypes = candidates.Where(each => !each.IsAbstract && FindBase(each, type) is not null);
        return _subtypes[type] = [.. subtypes.OrderBy(each => each.FullName, StringComparer.Ordinal)];
    }
}
