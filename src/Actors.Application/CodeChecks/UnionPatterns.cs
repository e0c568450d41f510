using System.Reflection;
using Actors.Typed;

namespace Actors;

/// <summary>Finds code that asks whether an object is a union. Events come as their cases, so it would skip them all.</summary>
internal static class UnionPatterns
{
    /// <summary>The mistake and its fix. Usually null.</summary>
    public static string? WhyNeverMatched(CodeWalk reader)
    {
        return reader.From(reader.OwnMethods(), IsHelper).Select(FirstIn).OfType<Type>()
            .Select(union => $"'is {union.Name}' never matches, because an object has only the case of a union: match the cases")
            .FirstOrDefault();

        // A union's own members look at its value, and a service may have unions of its own.
        bool IsHelper(MethodBase callee) =>
            !UnionType.Is(callee.DeclaringType!) && (reader.IsOwn(callee.DeclaringType) || (!callee.IsVirtual && IsBeside(callee)));

        bool IsBeside(MethodBase callee) => callee.Module == reader.Classes[0].Module;
    }

    // After a call of a union, the pattern may be for that one's value, which can be a union again.
    private static Type? FirstIn(CompiledMethod method)
    {
        var code = method.Instructions;
        if (code.Select(each => UnionOfFilter(each.Callee)).FirstOrDefault(union => union is not null) is { } kept)
            return kept;
        var pattern = code.Find(each => each is { Kind: "isinst", Operand: Type type } && UnionType.Is(type));
        if (pattern?.Operand is not Type union)
            return null;
        var earlierCalls = code.TakeWhile(each => each != pattern).Where(each => each.Kind is "call" or "callvirt");
        var hasOpenedUnion = earlierCalls.Any(call => call.Callee?.DeclaringType is { } owner && UnionType.Is(owner));
        return hasOpenedUnion ? null : Nullable.GetUnderlyingType(union) ?? union;
    }

    private static Type? UnionOfFilter(MethodBase? called)
    {
        if (called?.DeclaringType != typeof(Enumerable) || called.Name is not nameof(Enumerable.OfType))
            return null;
        var kept = called.GetGenericArguments()[0];
        return UnionType.Is(kept) ? kept : null;
    }
}
