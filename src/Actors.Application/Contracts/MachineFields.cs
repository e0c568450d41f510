using System.Reflection;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>Refuses a typed state machine whose calls change one of its fields, because no restart or other replica has that.</summary>
internal static class MachineFields
{
    /// <exception cref="UnsupportedTypeException">The class keeps state in a field.</exception>
    public static void RequireNoState(string group, Type machine)
    {
        if (!machine.IsAssignableTo(typeof(ITypedMachine)))
            return;
        var walk = new CodeWalk(machine);

        // The library calls only overrides, and the methods of interfaces.
        var called = walk.Classes.SelectMany(CodeWalk.MethodsOf)
            .Where(method => method.IsVirtual && !method.Name.Contains(nameof(IDisposable.Dispose), StringComparison.Ordinal)).ToList();
        var others = OtherStatics.UsedBy(walk, called);
        if (new FieldChanges(walk, others).From(called).Select(NameOf).Distinct().ToList() is not [_, ..] names)
            return;
        throw new UnsupportedTypeException(
            $"the state machine of '{group}' changes the field {string.Join(" and ", names)}, which a restart or a new leader resets: "
            + "keep the data in Counter, Dictionary, List or Set, or mark a cache with [Derived]");

        string NameOf(FieldInfo field) => (others.Contains(field) ? $"{field.DeclaringType!.Name}." : "") + StateFields.NameOf(field);
    }
}
