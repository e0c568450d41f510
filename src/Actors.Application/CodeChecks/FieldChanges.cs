using System.Reflection;
using Actors.Typed;

namespace Actors;

/// <summary>Finds the fields of a class that its code assigns, or whose objects it changes. Where it has a doubt, it finds none.</summary>
/// <remarks>The <i>origin</i> of a value is the field through which the code has reached it, or the method for its own object.</remarks>
/// <param name="others">Static fields of other classes that count too.</param>
internal sealed class FieldChanges(CodeWalk walk, params FieldInfo[] others)
{
    private static readonly Type[] Collections =
        [typeof(StateDictionary<,>), typeof(StateList<>), typeof(StateSet<>), typeof(StateCounter)];

    private readonly Dictionary<MethodBase, Effects> _effects = [];

    /// <summary>What these methods and their callees change. A constructor of the class only fills a new object.</summary>
    public IEnumerable<FieldInfo> From(IEnumerable<MethodBase> roots) => walk
        .From(roots, follows: method => !method.IsConstructor || !walk.Classes.Contains(method.DeclaringType))
        .SelectMany(each => EffectsOf(each.Method).Changed)
        .OfType<FieldInfo>();

    /// <summary>False for a cache, and for a field that keeps a collection of the replicated state.</summary>
    private bool IsWatched(FieldInfo field)
    {
        var isCollection = Collections.Any(field.FieldType.HasSameMetadataDefinitionAs);
        var isOwn = walk.Classes.Any(field.DeclaringType!.HasSameMetadataDefinitionAs);
        return (isOwn || others.Contains(field)) && !isCollection && !IsCache(field);
    }

    private static bool IsCache(FieldInfo field) => CodeWalk.Has<DerivedAttribute>(field);

    // An object with a task or a random number has no data to lose.
    private static bool ChangesData(MethodBase callee) => LibraryCalls.Changes(callee) && callee.DeclaringType
        is { Name: nameof(Interlocked) } or { Namespace: "System.Collections.Generic" or "System.Collections.Concurrent" };

    private Effects EffectsOf(MethodBase method)
    {
        if (_effects.TryGetValue(method, out var known))
            return known;
        var effects = new Effects();
        _effects[method] = effects;
        if (CodeWalk.Has<TrustedCodeAttribute>(method))
            return effects;
        Dictionary<IlInstruction, MemberInfo?> origins = [];
        foreach (var each in walk.Read(method).Instructions)
        {
            var first = each.Inputs is [[var maker], ..] && each.Kind is not "newobj" ? origins.GetValueOrDefault(maker) : null;
            var isThis = each.Kind is "ldarg" && each.Slot == 0 && !method.IsStatic;
            origins[each] = isThis ? method : OriginOf(each, first);
            if (LibraryCalls.ItemVariableOf(each) is { } variable)
                origins[variable] = first;
            if (ChangedBy(each, first) is { } changed)
                effects.Changed.Add(changed);
            if (each.Kind is "ret")
                effects.Result ??= first;
        }

        return effects;
    }

    // The value of a struct is a copy, and its address is not.
    private MemberInfo? OriginOf(IlInstruction each, MemberInfo? first) => each switch
    {
        { Kind: "ldfld" or "ldsfld", Operand: FieldInfo { FieldType.IsValueType: true } } => null,
        { Operand: FieldInfo field } when IsCache(field) || walk.IsService(field) => null,
        { Operand: FieldInfo field } => IsWatched(field) ? field : first,
        { Kind: "castclass" or "isinst" or "ldelema" } or { Code.Name: "ldelem.ref" } => first,
        { Callee: MethodInfo { IsSpecialName: true, ReturnType.IsValueType: false } } => OriginOfGetter(each, first),
        _ => null,
    };

    private MemberInfo? OriginOfGetter(IlInstruction call, MemberInfo? receiver)
    {
        if (!walk.IsOfApplication(call.Callee!.DeclaringType))
            return receiver;
        var result = walk.TargetsOf(call).Select(target => EffectsOf(target).Result).FirstOrDefault();
        return result is MethodBase ? receiver : result;
    }

    private MemberInfo? ChangedBy(IlInstruction each, MemberInfo? first) => each switch
    {
        { Kind: "stsfld", Operand: FieldInfo { FieldType.IsValueType: false } field } when others.Contains(field) => null,     // a lazy one
        { Kind: "stfld" or "stsfld", Operand: FieldInfo field } when IsWatched(field) => field,
        _ when first is null => null,
        { Kind: "stfld", Operand: FieldInfo field } => IsCache(field) ? null : first,
        { Kind: "stelem" or "stind" or "stobj" or "initobj" } => first,
        { Callee: { } callee } when !walk.IsOfApplication(callee.DeclaringType) => ChangesData(callee) ? first : null,
        { Callee: not null } when walk.TargetsOf(each).Any(target => EffectsOf(target).Changed.Contains(target)) => first,
        _ => null,
    };

    /// <summary>The origins of what a method changes, and of its result.</summary>
    private sealed class Effects
    {
        public List<MemberInfo> Changed { get; } = [];

        public MemberInfo? Result { get; set; }
    }
}
