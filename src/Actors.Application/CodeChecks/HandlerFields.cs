using System.Reflection;
using Actors.Typed.RoundTrips;

namespace Actors;

/// <summary>Finds a field of an entity's class by which a handler passes a value to <c>Apply</c>. No replay has that value.</summary>
internal static class HandlerFields
{
    /// <summary>The mistakes and their fixes. Usually none.</summary>
    public static IEnumerable<string> FlawsOf(CodeWalk walk, List<MethodBase> replayed)
    {
        var changes = new FieldChanges(walk);
        var handlers = walk.Classes.SelectMany(CodeWalk.MethodsOf).Where(IsHandler);

        // A field that Apply fills itself is a cache, or a part of the state.
        var set = changes.From(handlers).Except(changes.From(replayed)).ToList();
        if (set.Count == 0)
            return [];
        var read =
            from method in walk.From(replayed, follows: each => !CodeWalk.Has<Typed.TrustedCodeAttribute>(each))
            from instruction in method.Instructions
            where instruction.Kind is "ldfld" or "ldflda" or "ldsfld" or "ldsflda" && !LibraryCalls.IsOnlyReported(instruction)
            select instruction.Operand;
        return read.OfType<FieldInfo>().Intersect(set).Select(field =>
            $"Apply reads the field {StateFields.NameOf(field)}, which a handler changes and a replay lacks: put the value into the event");
    }

    private static bool IsHandler(MethodBase method) => method.IsVirtual && method.Name.Split('.')[^1] is "Handle" or "HandleAsync";
}
