using System.Reflection;
using Actors.Contracts;
using Actors.EntityRuntime;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Actors.Typed.RoundTrips;
using Akka.Configuration;

namespace Actors;

/// <summary>Refuses an upgrade whose result the program takes only where no upgrade acts, such as inside another value.</summary>
/// <remarks>Any named type may be an event of a class that declares none. So each code that asks an object for it counts.</remarks>
/// <param name="newer">The types that the old one becomes, the newest last.</param>
internal sealed class UpgradeReach(ActorsBuilder declared, List<Type> newer)
{
    private Type Newest => newer[^1];

    /// <summary>Those of the assemblies that can name one of the newer types.</summary>
    private List<Type> Types => field ??=
    [
        .. declared.Assemblies.Types.GroupBy(type => type.Assembly).Where(same => newer.Exists(type => Sees(same.Key, type.Assembly)))
            .SelectMany(same => same),
    ];

    /// <exception cref="ConfigurationException">An upgrade could never act.</exception>
    public static void Require(ActorsBuilder declared)
    {
        foreach (var old in declared.Upgrades.Replaced)
        {
            var reach = new UpgradeReach(declared, [.. declared.Upgrades.ChainFrom(old).Skip(1)]);
            if (reach.IsAskedForIn(declared.Entities.Keys) || reach.IsDeclaredByEntity())
                continue;
            if (reach.UseWithoutUpgrade() is { } use && !reach.IsAskedForIn(reach.Types.Where(type => !type.IsNested)))
                throw new ConfigurationException($"the upgrade of {old.Name} could never act, because {reach.Newest.Name} is only {use}");
        }
    }

    private static bool Sees(Assembly user, Assembly used) =>
        user == used || user.GetReferencedAssemblies().Any(name => name.Name == used.GetName().Name);

    private static IEnumerable<Type> ArgumentsOf(IEnumerable<Type> types, Type definition) =>
        from type in types
        where type.IsGenericType && type.GetGenericTypeDefinition() == definition
        select type.GenericTypeArguments[0];

    private static IEnumerable<Type> ValuesOf(Type machine) => ArgumentsOf(StateFields.WithBases(machine), typeof(StateMachine<,>))
        .Concat(MachineContracts.CollectionsOf(machine).SelectMany(each => each.Method.GetGenericArguments()));

    private static Type[] TestedTypes(object? operand) => operand switch
    {
        Type type => [type],
        MethodInfo { IsGenericMethod: true, Name: "Recover" or "OfType" or "Cast" or "Read" } method => method.GetGenericArguments(),
        _ => [],
    };

    private bool HoldsNewer(Type? type) =>
        type is not null && !StateFields.IsOfPlatform(type) && newer.Exists(value => UnionType.Holds(type, value));

    private bool IsDeclaredByEntity() => declared.Entities.Keys.Concat(Types.Where(type => !type.ContainsGenericParameters))
        .Select(EntityClass.Find).OfType<EntityClass>()
        .SelectMany(entity => (Type?[])[.. entity.Messages, entity.State.Type, entity.EventType, entity.EffectType]).Any(HoldsNewer);

    // Each record tests for its own type.
    private bool IsAskedForIn(IEnumerable<Type> classes)
    {
        var tested =
            from type in classes
            where !HoldsNewer(type)
            let walk = new CodeWalk(type)
            from instruction in walk.OwnMethods().SelectMany(method => walk.Read(method).Instructions)
            where instruction.Kind is "isinst" or "castclass" or "unbox" or "call"
            from each in TestedTypes(instruction.Operand)
            select each;
        return tested.Any(HoldsNewer);
    }

    /// <summary>The use and its fix. Null for a type without such a use.</summary>
    private string? UseWithoutUpgrade()
    {
        if (ArgumentsOf(Newest.GetInterfaces(), typeof(IRequest<>)).Any())
            return "a request that no entity handles: implement IHandles for it, or let your actor handle both types";
        if (ArgumentsOf(Types.SelectMany(type => type.GetInterfaces()), typeof(IRequest<>)).Any(HoldsNewer))
            return "a reply: add a new request for it";
        if (declared.Topics.Values.Any(topic => HoldsNewer(topic.Messages)))
            return "a message of a topic: let the listeners take both types";
        if (Types.Find(type => type.IsAssignableTo(typeof(IEmitsEffects)) && ValuesOf(type).Any(HoldsNewer)) is { } machine)
            return $"a value of the state machine {machine.Name}: let that class take both types";
        var shapes = NamedJson.Create(declared.Names).Shapes;
        var outer = declared.Codec.Declared!.Types.Where(named => named.Options == declared.Names).Select(named => named.Type)
            .Intersect(Types).FirstOrDefault(type => shapes.Within(type).Skip(1).Any(inner => inner.Shape.Type == Newest));
        return outer is null ? null : $"a value inside {outer.Name}: upgrade that type";
    }
}
