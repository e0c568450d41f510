using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Persistence.Members;
using Actors.Replication;
using Actors.Typed;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Persistence.Projections;

/// <summary>Runs a projection once in the cluster.</summary>
internal sealed class ProjectionFeature<T> : NodeFeature, IDeclaresProjection where T : class, IProjection
{
    private static readonly Type[] Senders = [typeof(MessagingStateMachine<,>), typeof(StateMachine<,,>), typeof(AtLeastOnceProjection)];

    public ProjectionFeature(string name, Source source, ProjectionSettings? settings)
    {
        if (!Name.IsValid(name) || name is "projections" or "leases" or PluginSettings.FirstGroup || ReservedGroups.Contains(new(name)))
        {
            throw new ConfigurationException(
                $"'{name}' is no name for a projection: write 1 to {Name.MaxLength} of a-z, 0-9, '-', '_' and '.', beginning with a letter "
                + $"or digit. 'projections', 'leases', '{PluginSettings.FirstGroup}' and '{ReservedGroups.Prefix}*' are taken");
        }

        ProjectionName = name;
        settings = (settings ?? new ProjectionSettings()).Validated(name);
        if (settings.ReadsErasures && source.TagName.Length > 0)
            throw new ConfigurationException($"projection '{name}': an erasure has no tag, so leave out the source or ReadsErasures");

        // A rebuild without messages knows by places which events have sent theirs, and a scan follows no places.
        if (settings.Order is EventOrder.PerId && CanSend && typeof(T).IsAssignableTo(typeof(IStateMachine)))
            throw new ConfigurationException($"projection '{name}': a state machine with messages or effects needs Order = Commits");
        Source = source;
        Settings = settings;
        ReadsErasures = settings.ReadsErasures || Entity is not null;
        Steps = [StartStep.In(NodeStage.Application, parts => parts.Projections.Start<T>(name, NameInCode ?? name, source, settings))];
    }

    public string ProjectionName { get; }

    /// <summary>It differs after a rename. A wait may have either name.</summary>
    public string? NameInCode { get; init; }

    public bool CanSend => IsSender(typeof(T));

    public Type Class => typeof(T);

    public Source Source { get; }

    public ProjectionSettings Settings { get; }

    public Type? Entity { get; } = ProjectionForm.Of(typeof(T)).Entity;

    public bool ReadsErasures { get; }

    public override IEnumerable<StartStep> Steps { get; }

    public override IEnumerable<FeatureCheck> HealthChecks =>
        [new("projections", (parts, stop) => ProjectionHealth.CheckAsync(parts.System.GetProjections(), stop))];

    public override IEnumerable<FeatureGroup> InjectedGroups(HostParts parts)
    {
        yield return GroupOf<ProjectionControl>(parts, ProjectionControl.Group.Value);
        if (typeof(T).IsAssignableTo(typeof(IStateMachine)))
            yield return GroupOf<T>(parts, ProjectionName);
    }

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        if (ReadsErasures)
            NodeRole.Add(akka, ErasureRoles.OfProjection(ProjectionName));
        if (typeof(T).IsDefined(typeof(KeepsNoPersonalDataAttribute), inherit: false))
            NodeRole.Add(akka, ErasureRoles.OfImpersonal(ProjectionName));
    }

    /// <summary>Lets the group of the read model hold queries back until it has caught up.</summary>
    public override GroupSettings Adapt(GroupSettings group)
    {
        return group.Id.Value == ProjectionName ? group with { StateMachine = Create } : group;

        // Another group may only have the name of a projection into a database or a handler.
        IStateMachine Create()
        {
            var machine = group.StateMachine();
            if (machine is T and ITypedMachine typed)
                typed.Call.Projection = ProjectionName;
            return machine;
        }
    }

    private static bool IsSender(Type? type) =>
        type is not null && (Senders.Contains(type.IsGenericType ? type.GetGenericTypeDefinition() : type) || IsSender(type.BaseType));

    private static FeatureGroup GroupOf<TMachine>(HostParts parts, string name) where TMachine : class =>
        new(name, typeof(TMachine), () => parts.Projections.Create<TMachine>(), () => parts.Projections.GroupOf<TMachine>(name));
}
