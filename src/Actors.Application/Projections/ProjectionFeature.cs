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
        var control = GroupOf<ProjectionControl>(ProjectionControl.Group.Value);
        InjectedGroups = typeof(T).IsAssignableTo(typeof(IStateMachine)) ? [control, GroupOf<T>(name)] : [control];
        Steps = [StartStep.In(NodeStage.Application, system => HostedProjections.Of(system).Start<T>(name, source, settings))];
    }

    public string ProjectionName { get; }

    public bool CanSend => IsSender(typeof(T));

    public override IEnumerable<StartStep> Steps { get; }

    public override IEnumerable<FeatureGroup> InjectedGroups { get; }

    public override IEnumerable<FeatureCheck> HealthChecks =>
        [new("projections", (system, stop) => ProjectionHealth.CheckAsync(system.GetProjections(), stop))];

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        if (typeof(T).IsAssignableTo(typeof(IEntityProjection)))
            NodeRole.Add(akka, ErasureRoles.OfProjection(ProjectionName));
    }

    public bool IsReadModel(IStateMachine machine) => machine is T;

    private static bool IsSender(Type? type) =>
        type is not null && (Senders.Contains(type.IsGenericType ? type.GetGenericTypeDefinition() : type) || IsSender(type.BaseType));

    private static FeatureGroup GroupOf<TMachine>(string name) where TMachine : class => new(
        name,
        typeof(TMachine),
        system => HostedProjections.Of(system).Create<TMachine>(),
        system => HostedProjections.Of(system).GroupOf<TMachine>(name));
}
