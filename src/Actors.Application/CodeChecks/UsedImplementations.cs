using System.Reflection;
using System.Text.Json.Serialization;
using Actors.Typed.RoundTrips;

namespace Actors;

/// <summary>Leaves out the implementations of an interface that the program neither constructs nor registers, such as a fake.</summary>
/// <remarks>It reads whole assemblies, so a check asks it only before a refusal.</remarks>
internal sealed class UsedImplementations(CodeWalk walk)
{
    private readonly Dictionary<Assembly, HashSet<(Module, int)>> _named = [];

    /// <summary>All targets when the code names none of their classes, because a search by convention may register any.</summary>
    public List<MethodBase> Among(List<MethodBase> targets, IlInstruction call)
    {
        var isOfService = call.Operand is MethodInfo { DeclaringType: { IsInterface: true } contract }
            && !contract.IsDefined(typeof(JsonDerivedTypeAttribute), inherit: false);
        if (!isOfService || targets.Count < 2)
            return targets;
        var assemblies = targets.Select(target => target.DeclaringType!).Concat(walk.Classes).Select(type => type.Assembly)
            .Append(Assembly.GetEntryAssembly()).OfType<Assembly>().Distinct().ToList();
        var used = targets.FindAll(target => assemblies.Exists(each => NamedIn(each).Contains(KeyOf(target.DeclaringType!))));
        return used.Count == 0 ? targets : targets.FindAll(target => used.Contains(target) || MayBeRead(target.DeclaringType!));
    }

    // JSON makes an event without any code. An interface has the methods that its classes leave out.
    private static bool MayBeRead(Type type) => type.IsAbstract || type.IsDefined(typeof(NameAttribute), inherit: false);

    private static (Module, int) KeyOf(Type type) => (type.Module, type.MetadataToken);

    private static IEnumerable<Type> TypesNamedBy(IlInstruction instruction) => instruction switch
    {
        { Kind: "newobj", Callee: { } constructor } => [constructor.DeclaringType!],
        { Operand: MethodInfo { IsGenericMethod: true } method } => method.GetGenericArguments(),
        { Operand: Type type } => [type],
        _ => [],
    };

    private HashSet<(Module, int)> NamedIn(Assembly assembly)
    {
        if (_named.TryGetValue(assembly, out var known))
            return known;
        var methods = NamedAssemblies.TypesOf(assembly).SelectMany(CodeWalk.MethodsOf);
        var code = methods.SelectMany(method => new CompiledMethod(method).Instructions);
        return _named[assembly] = [.. code.SelectMany(TypesNamedBy).Distinct().SelectMany(StateFields.WithBases).Select(KeyOf)];
    }
}
