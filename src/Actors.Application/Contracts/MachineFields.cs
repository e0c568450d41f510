using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>Refuses a typed state machine whose calls change one of its fields, because no restart or other replica has that.</summary>
internal static class MachineFields
{
    /// <exception cref="UnsupportedTypeException">The class keeps state in a field.</exception>
    public static void RequireNoState(string group, Type machine)
    {
        var walk = new CodeWalk(machine);
        var changes = new FieldChanges(walk);
        if (!machine.IsAssignableTo(typeof(ITypedMachine)) || !walk.Classes.Any(each => each.GetFields(CodeWalk.Declared).Length > 0))
            return;

        // The library calls only overrides, and the methods of interfaces.
        var called = walk.Classes.SelectMany(CodeWalk.MethodsOf)
            .Where(method => method.IsVirtual && !method.Name.Contains(nameof(IDisposable.Dispose), StringComparison.Ordinal));
        if (changes.From(called).Select(StateFields.NameOf).Distinct().ToList() is not [_, ..] names)
            return;
        throw new UnsupportedTypeException(
            $"the state machine of '{group}' changes its field {string.Join(" and ", names)}, which a restart or a new leader resets: "
            + "keep the data in Counter, Dictionary, List or Set, or mark a cache with [Derived]");
    }
}
