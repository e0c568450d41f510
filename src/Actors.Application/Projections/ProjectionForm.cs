using System.Reflection;
using Actors.Replication;
using Actors.Typed.RoundTrips;
using Akka.Configuration;

namespace Actors.Persistence.Projections;

/// <summary>The one interface or base class that makes a class a projection.</summary>
internal sealed class ProjectionForm
{
    private static readonly Type[] OfEntities = [typeof(IProjection<,>), typeof(DatabaseProjection<>), typeof(AtLeastOnceProjection<>)];
    private static readonly Type[] OfAllEvents = [typeof(IProjection<>), typeof(DatabaseProjection), typeof(AtLeastOnceProjection)];

    private readonly Type _form;

    private ProjectionForm(Type form) => _form = form;

    /// <summary>The class of entities that it reads; null for a projection of all events or of a tag.</summary>
    public Type? Entity => OfEntities.Contains(DefinitionOf(_form)) ? _form.GenericTypeArguments[0] : null;

    /// <exception cref="ConfigurationException">The class has no form, or several.</exception>
    public static ProjectionForm Of(Type projection)
    {
        var interfaces = projection.GetInterfaces().Where(IsForm).OrderBy(NameOf, StringComparer.Ordinal);
        return interfaces.Concat(StateFields.WithBases(projection).Where(IsForm).Take(1)).ToList() switch
        {
            [var form] => new ProjectionForm(form),
            [] => throw new ConfigurationException(
                $"{projection.Name} is no projection: implement IProjection<TCommand>, or derive from DatabaseProjection or "
                + "AtLeastOnceProjection"),
            var several => throw new ConfigurationException(
                $"{projection.Name} is {string.Join(" and ", several.Select(NameOf))}, but a projection is only one of them: "
                + "write a class for each, or read the events of all classes with IProjection<TCommand>"),
        };
    }

    /// <summary>For the two interfaces of state machines.</summary>
    public IProjectionTarget MachineTargetOf(IProjection projection, IReplicatedGroup group) => typeof(ProjectionForm)
        .GetMethod(Entity is null ? nameof(TargetOfAllEvents) : nameof(TargetOfEntities), BindingFlags.Static | BindingFlags.NonPublic)!
        .MakeGenericMethod(_form.GenericTypeArguments)
        .CreateDelegate<Func<IProjection, IReplicatedGroup, MachineTarget>>()(projection, group);

    private static MachineTarget TargetOfAllEvents<TCommand>(IProjection projection, IReplicatedGroup group) where TCommand : class =>
        MachineTarget.Of(projection, group, ((IProjection<TCommand>)projection).CommandOf);

    private static MachineTarget TargetOfEntities<TEntity, TCommand>(IProjection projection, IReplicatedGroup group)
        where TEntity : DurableEntity where TCommand : class
    {
        var typed = (IProjection<TEntity, TCommand>)projection;
        return MachineTarget.Of(projection, group, envelope => typed.CommandOf((ProjectedEvent)envelope.Event));
    }

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static bool IsForm(Type type) => OfEntities.Contains(DefinitionOf(type)) || OfAllEvents.Contains(DefinitionOf(type));

    private static string NameOf(Type type) =>
        type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>" : type.Name;
}
