using System.Reflection;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Akka.Actor;
using Akka.Event;

namespace Actors.Contracts;

/// <summary>Collects the contracts of this program: those of its named types, and those of its typed state machines.</summary>
/// <param name="settings">Null on a client.</param>
/// <param name="calledGroups">Gives the groups that a client calls.</param>
internal sealed class DeclaredContracts(
    ActorsBuilder declared, NodeSettings? settings, List<FeatureGroup> featureGroups,
    Func<IReadOnlyDictionary<Type, KeyedGroup>> calledGroups, ILoggingAdapter log)
{
    private static readonly Assembly[] Library = [typeof(object).Assembly, typeof(ActorSystem).Assembly, typeof(Contract).Assembly];

    /// <summary>The typed state machines that this process runs, with the names of their groups or keyspaces.</summary>
    public List<(string Name, IEmitsEffects Machine)> Machines => field ??= CreateMachines();

    /// <summary>In the order of their names.</summary>
    /// <exception cref="UnsupportedTypeException">A state machine has such a type.</exception>
    public List<Contract> All() =>
        [.. OfNamedTypes().Concat(OfMachines()).DistinctBy(each => each.TextWithExamples ?? each.Text)
            .OrderBy(each => each.Text, StringComparer.Ordinal)];

    private static IEnumerable<Type> RepliesOf(Type request) =>
        from each in request.GetInterfaces()
        where each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IRequest<>)
        select each.GenericTypeArguments[0];

    private IEnumerable<Contract> OfNamedTypes() =>
        from named in declared.Codec.Declared!.Types
        where !Library.Contains(named.Type.Assembly)
        group named by named.Options into ofCall
        let shapes = NamedJson.Create(ofCall.Key).Shapes
        from named in ofCall
        let site = new ChangeSite(named.Type, named.Name)
        from contract in Guarded<Contract>(named.Name, () =>
            [new Contract(SchemaText.Escape(named.Name), named.Type, shapes, site) { IsReplayed = IsOnlyState(named.Type) }])
        select contract;

    // A changed state outdates its snapshots. But a state that is also a message travels, and a reply is stored for repetitions.
    private bool IsOnlyState(Type type)
    {
        var entities = declared.Durable.Values.Select(entity => entity.Class);
        if (!entities.Any(entity => entity.State.Holds(type)))
            return false;
        var replies = declared.Codec.Declared!.Types.SelectMany(request => RepliesOf(request.Type));
        var messages = entities.SelectMany(entity => entity.Messages).Concat(declared.Topics.Values.Select(topic => topic.Messages));
        return !replies.Concat(messages).Except([typeof(object)]).Any(each => UnionType.Holds(each, type));
    }

    private List<(string Name, IEmitsEffects Machine)> CreateMachines()
    {
        IEnumerable<(string Name, Func<object> Create)> machines =
        [
            .. from each in settings?.Groups ?? [] select (each.Id.Value, (Func<object>)each.StateMachine),
            .. from each in settings?.Keyspaces ?? [] select (each.Name, (Func<object>)each.StateMachine),
            .. from each in featureGroups
               where each.Machine.IsAssignableTo(typeof(IEmitsEffects)) && !Library.Contains(each.Machine.Assembly)
               select (each.Name, each.Create),
        ];
        return [.. machines.SelectMany(each => Guarded<(string, IEmitsEffects)>(
            each.Name, () => each.Create() is IEmitsEffects typed ? [(each.Name, typed)] : []))];
    }

    private IEnumerable<Contract> OfMachines()
    {
        var held = Machines.SelectMany(each => Guarded(each.Name, () => MachineContracts.Of(each.Name, each.Machine)));

        // A client has only the commands of the groups that it calls.
        var called =
            from each in settings is null ? calledGroups().ToList() : []
            where each.Value.Codec is not null
            let command = each.Key.GenericTypeArguments[0]
            from contract in Guarded<Contract>(
                each.Value.Name, () => [MachineContracts.OfValue(each.Value.Name, "command", command, each.Value.Codec!(), command)])
            select contract;
        return held.Concat(called);
    }

    // A class that cannot be created, or a type that JSON refuses, must not keep the rest of the program from serving.
    private List<T> Guarded<T>(string name, Func<IEnumerable<T>> find)
    {
        try
        {
            return [.. find()];
        }
        catch (Exception e) when (e is not (OutOfMemoryException or UnsupportedTypeException))
        {
            log.Warning("the contracts of '{0}' are not compared: {1}", name, e.Message);
            return [];
        }
    }
}
