using System.Reflection;
using System.Reflection.Emit;
using Actors.Typed;

namespace Actors;

/// <summary>Finds code that asks whether an object is a union. Events come as their cases, so it would skip them all.</summary>
internal static class UnionPatterns
{
    /// <summary>The mistake and its fix. Usually null.</summary>
    public static string? WhyNeverMatched(Type reader) => CompiledMethod.WithCallees(reader).Select(FirstIn).OfType<Type>()
        .Select(union => $"'is {union.Name}' never matches, because an object has only the case of a union: match the cases")
        .FirstOrDefault();

    // After a call of a union, the pattern may be for that one's value, which can be a union again.
    private static Type? FirstIn(CompiledMethod method)
    {
        if (method.Operands(OpCodes.Call).Select(call => UnionOfFilter(call.Member)).FirstOrDefault(union => union is not null) is { } kept)
            return kept;
        var pattern = method.Operands(OpCodes.Isinst).FirstOrDefault(each => each.Member is Type type && UnionType.Is(type));
        if (pattern.Member is not Type union)
            return null;
        var earlierCalls = method.Operands(OpCodes.Call, OpCodes.Callvirt).TakeWhile(call => call.Place < pattern.Place);
        var hasOpenedUnion = earlierCalls.Any(call => call.Member.DeclaringType is { } owner && UnionType.Is(owner));
        return hasOpenedUnion ? null : Nullable.GetUnderlyingType(union) ?? union;
    }

    private static Type? UnionOfFilter(MemberInfo called)
    {
        var isFilter = called.DeclaringType == typeof(Enumerable) && called.Name is nameof(Enumerable.OfType);
        return isFilter && ((MethodInfo)called).GetGenericArguments() is [var type] && UnionType.Is(type) ? type : null;
    }
}
