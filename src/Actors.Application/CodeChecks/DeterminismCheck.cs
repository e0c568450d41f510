using System.CodeDom.Compiler;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors;

/// <summary>Finds code that must not run again or elsewhere: clocks, random numbers, new ids, and writes to shared objects.</summary>
/// <remarks>The <i>origin</i> of a value is the static field or the service through which the code has reached it; usually null.</remarks>
/// <param name="aliases">The fields in which an earlier pass has seen a value with an origin being stored.</param>
/// <param name="used">Null follows each implementation of an interface.</param>
internal sealed class DeterminismCheck(CodeWalk walk, Dictionary<FieldInfo, FieldInfo> aliases, UsedImplementations? used)
{
    /// <summary>The origins of the results, by the method and the arguments that have one.</summary>
    private readonly Dictionary<(MethodBase Method, string Shared, bool IsInitializer), FieldInfo?> _results = [];

    private readonly Dictionary<FieldInfo, FieldInfo> _stored = [];
    private readonly HashSet<FieldInfo> _initialized = [];
    private readonly HashSet<string> _constructed = [];
    private readonly List<string> _effects = [];
    private readonly List<string> _casts = [];

    /// <summary>An initializer runs once, so it may fill its fields.</summary>
    private bool _isInInitializer;

    /// <summary>The mistakes and their fixes. Usually none.</summary>
    /// <param name="cure">Follows the calls, with what they cause and what to do.</param>
    public static IEnumerable<string> FlawsOf(CodeWalk walk, IEnumerable<MethodBase> roots, string cure)
    {
        var check = new DeterminismCheck(walk, aliases: [], used: null).VisitAll(roots);
        if (check._stored.Count > 0)
            check = new DeterminismCheck(walk, check._stored, used: null).VisitAll(roots);
        if (check._effects.Count + check._casts.Count > 0)
            check = new DeterminismCheck(walk, check._stored, new UsedImplementations(walk)).VisitAll(roots);
        if (check._effects.Count > 0)
            yield return $"{string.Join(" and ", check._effects.Distinct())}, {cure}, or vouch for the method with [TrustedCode]";
        foreach (var method in check._casts.Distinct())
            yield return $"{method} casts a double or float to decimal, which .NET 11 has changed: RoundedDecimal.Of gives the old value";
    }

    /// <remarks>The code of a source generator, such as that for JSON or logging, fills caches.</remarks>
    private static bool IsTrusted(MethodBase method) =>
        CodeWalk.Has<TrustedCodeAttribute>(method)
        || method.IsDefined(typeof(GeneratedCodeAttribute), inherit: false)
        || method.DeclaringType!.IsDefined(typeof(GeneratedCodeAttribute), inherit: false);

    // The compiler keeps lambdas in static fields.
    private static bool IsCache(FieldInfo field) => CodeWalk.IsGenerated(field.DeclaringType!) || CodeWalk.Has<DerivedAttribute>(field);

    private static string NameOf(MethodBase callee) => callee.IsConstructor
        ? $"new {callee.DeclaringType!.Name}()"
        : CodeWalk.NameOf(callee);

    /// <summary>The field or property that an instruction loads or stores, as the source names it.</summary>
    private static string? MemberOf(IlInstruction each, string kind, string accessor) => each.Operand switch
    {
        FieldInfo field when each.Kind == kind => field.Name,
        MethodInfo { IsStatic: false } method when each.Callee is not null && method.Name.StartsWith(accessor, StringComparison.Ordinal) =>
            method.Name[accessor.Length..],
        _ => null,
    };

    private DeterminismCheck VisitAll(IEnumerable<MethodBase> roots)
    {
        foreach (var root in roots.Where(root => walk.IsOfApplication(root.DeclaringType)))
            Visit(root, arguments: []);
        return this;
    }

    private FieldInfo? Visit(MethodBase method, FieldInfo?[] arguments)
    {
        var key = (method, string.Concat(arguments.Select(origin => origin is null ? '-' : '+')).TrimEnd('-'), _isInInitializer);
        if (_results.TryAdd(key, null) && !IsTrusted(method))
            _results[key] = Scan(method, walk.Read(method).Instructions, arguments);
        return _results[key];
    }

    private FieldInfo? Scan(MethodBase method, List<IlInstruction> code, FieldInfo?[] arguments)
    {
        Dictionary<IlInstruction, FieldInfo?> origins = [];

        // The members that have just got an object of their own, as in 'state.Lines = [.. state.Lines]'.
        HashSet<string> renewed = [];
        foreach (var each in code)
        {
            var inputs = Array.ConvertAll(each.Inputs, OriginOf);
            CheckCall(method, each);
            CheckWrite(method, each, inputs.FirstOrDefault());
            var loaded = each.Kind is "ldfld" or "ldflda" or "ldsfld" or "ldsflda" ? each.Operand as FieldInfo : null;
            if (loaded is not null && !LibraryCalls.IsOnlyReported(each))
                VisitInitializer(loaded);
            var origin = VisitTargets(each, inputs) ?? PassedOn(each, inputs.FirstOrDefault());
            var isRenewed = MemberOf(each, "ldfld", "get_") is { } member && inputs[0] is null && renewed.Contains(member);
            if (!isRenewed)
                origins[each] = each.Kind is "ldarg" ? arguments.ElementAtOrDefault(each.Slot) : origin;
            if (LibraryCalls.ItemVariableOf(each) is { } variable)
                origins[variable] = inputs[0];
            NoteAlias(method, each, inputs);
            if (aliases.Count > 0 && inputs is [_, null] && MemberOf(each, "stfld", "set_") is { } assigned)
                renewed.Add(assigned);
            if (each.Code.FlowControl is FlowControl.Branch or FlowControl.Return)
                renewed.Clear();
        }

        return OriginOf([.. code.Where(each => each.Kind is "ret")]);

        // A value that is shared on only one path may be written only on the other.
        FieldInfo? OriginOf(IlInstruction[] makers)
        {
            var all = Array.ConvertAll(makers, maker => origins.GetValueOrDefault(maker));
            return all.Contains(null) ? null : all.FirstOrDefault();
        }
    }

    // A 'with' may replace each member that its constructor has copied.
    private void NoteAlias(MethodBase method, IlInstruction each, FieldInfo?[] inputs)
    {
        if (each is not { Kind: "stfld", Operand: FieldInfo field } || inputs[1] is not { IsStatic: true } origin)
            return;
        var isCopying = method.IsConstructor && method.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);
        if (!isCopying && !_isInInitializer && !IsCache(field))
            _stored.TryAdd(field, origin);
    }

    private FieldInfo? VisitTargets(IlInstruction each, FieldInfo?[] inputs)
    {
        foreach (var formatter in walk.FormattersOf(each))
            Visit(formatter, arguments: []);
        if (each.Callee is { } callee && walk.IsOfApplication(callee.DeclaringType) && IsTrusted(callee))
            return null;
        FieldInfo?[] arguments = each switch
        {
            { Kind: "newobj" } => [null, .. inputs],
            { Callee: not null } => inputs,
            _ => [],
        };
        if (each.Kind is "newobj" && OverwrittenAfter(each) is [_, ..] overwritten)
            return ScanConstructor(each.Callee!, arguments, overwritten);
        var isOwnConstructor = each.Callee is ConstructorInfo && walk.Classes.Contains(each.Callee.DeclaringType);
        List<MethodBase> targets = isOwnConstructor ? [] : [.. walk.TargetsOf(each)];
        return (used?.Among(targets, each) ?? targets).ConvertAll(target => Visit(target, arguments)).FirstOrDefault();
    }

    /// <summary>The members that an object initializer sets on each path.</summary>
    private List<string> OverwrittenAfter(IlInstruction creation)
    {
        if (!walk.IsOfApplication(creation.Callee?.DeclaringType) || walk.Classes.Contains(creation.Callee!.DeclaringType))
            return [];
        var certain = creation.Later().TakeWhile(each => each.Operand is not int[]).Intersect(creation.Users);
        var setters = certain.Where(each => each.Inputs[0].Contains(creation)).Select(each => each.Callee?.Name).OfType<string>();
        return [.. setters.Where(name => name.StartsWith("set_", StringComparison.Ordinal)).Select(name => name["set_".Length..])];
    }

    // As in 'new Line { Id = change.Id }', where the default of Id is a new one.
    private FieldInfo? ScanConstructor(MethodBase constructor, FieldInfo?[] arguments, List<string> overwritten)
    {
        if (!_constructed.Add($"{constructor.DeclaringType} {constructor} {string.Join(' ', overwritten)}"))
            return null;
        var code = walk.Read(constructor).Instructions;
        var defaults = code.Where(each => each is { Kind: "stfld", Operand: FieldInfo field } && IsOverwritten(field));
        var unused = defaults.SelectMany(store => store.Inputs[1]).Where(maker => maker.Users.Count == 1);
        return Scan(constructor, [.. code.Except(unused)], arguments);

        bool IsOverwritten(FieldInfo field) => CodeWalk.IsGenerated(field) && overwritten.Contains(StateFields.NameOf(field));
    }

    private void VisitInitializer(FieldInfo field)
    {
        // The object of any other field may come from an event, whose initializers do not count.
        var isOfCode = field.IsStatic || walk.Classes.Contains(field.DeclaringType);
        if (!isOfCode || !_initialized.Add(field) || IsCache(field))
            return;
        var wasInInitializer = _isInInitializer;
        _isInInitializer = true;
        foreach (var (constructor, code) in walk.InitializersAround(field))
        {
            if (field.Equals(code[^1].Operand) && !IsTrusted(constructor))
                Scan(constructor, code, arguments: []);
        }

        _isInInitializer = wasInInitializer;
    }

    // The value of a struct is a copy, and its address is not.
    private FieldInfo? PassedOn(IlInstruction each, FieldInfo? first) => each switch
    {
        { Kind: "ldsfld" or "ldfld", Operand: FieldInfo { FieldType.IsValueType: true } } => null,
        { Kind: "ldsfld" or "ldsflda", Operand: FieldInfo field } =>
            walk.IsOfApplication(field.DeclaringType) && !IsCache(field) ? field : null,
        { Kind: "ldfld", Operand: FieldInfo field } when walk.IsService(field) => field,
        { Kind: "ldfld", Operand: FieldInfo field } when first is null => aliases.GetValueOrDefault(field),
        { Kind: "ldfld" or "ldflda", Operand: FieldInfo field } => first is null || IsCache(field) ? null : first,
        { Kind: "ret" or "castclass" or "isinst" or "ldelema" } or { Code.Name: "ldelem.ref" } => first,
        { Callee.Name: "GetService" or "GetRequiredService" } => first,
        { Callee: MethodInfo callee } when !walk.IsOfApplication(callee.DeclaringType) && LibraryCalls.GivesItem(callee) => first,
        { Callee: MethodInfo { IsSpecialName: true, IsStatic: false, ReturnType.IsValueType: false } getter } =>
            walk.IsOfApplication(getter.DeclaringType) ? null : first,
        _ => null,
    };

    // As in 'Instance => field ??= new()'. Without parameters, no event can get into the field.
    private bool IsFilledLazily(FieldInfo field, MethodBase method)
    {
        var users = walk.Read(method).Instructions.Where(each => field.Equals(each.Operand)).SelectMany(load => load.Users);
        var testsForNull = !field.FieldType.IsValueType && users.Any(user => user.Kind is "brtrue" or "brfalse" or "ceq" or "cgt");
        return testsForNull && method.GetParameters() is [];
    }

    private void CheckCall(MethodBase method, IlInstruction each)
    {
        if (each.Operand is not MethodBase callee || walk.IsOfApplication(callee.DeclaringType))
            return;
        var varies = LibraryCalls.Varies(callee) || LibraryCalls.HashesText(each);
        if (varies && !LibraryCalls.IsOnlyReported(each))
            _effects.Add($"{CodeWalk.NameOf(method)} calls {NameOf(callee)}");
        if (LibraryCalls.IsDecimalCast(callee) && !LibraryCalls.IsOnlyReported(each))
            _casts.Add(CodeWalk.NameOf(method));
    }

    private void CheckWrite(MethodBase method, IlInstruction each, FieldInfo? receiver)
    {
        var changed = each switch
        {
            { Kind: "stsfld", Operand: FieldInfo field } => IsCache(field) || IsFilledLazily(field, method) ? null : field,
            _ when receiver is null => null,
            { Kind: "stfld", Operand: FieldInfo field } => IsCache(field) || IsFilledLazily(field, method) ? null : receiver,
            { Kind: "stelem" or "stind" or "stobj" or "initobj" } => receiver,
            { Callee: { } callee } when !walk.IsOfApplication(callee.DeclaringType) && LibraryCalls.Changes(callee) => receiver,
            _ => null,
        };
        if (changed is null || _isInInitializer)
            return;
        var subject = changed.IsStatic ? $"the static {changed.DeclaringType!.Name.Split('`')[0]}." : "the service ";
        var alias = aliases.FirstOrDefault(pair => pair.Value == changed).Key;
        var hint = alias is null ? "" : $" (give {StateFields.NameOf(alias)} a copy of it)";
        _effects.Add($"{CodeWalk.NameOf(method)} changes {subject}{StateFields.NameOf(changed)}{hint}");
    }
}
