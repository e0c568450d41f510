using Actors.Hosting.Monitoring;
using Actors.Replication;
using Actors.Wire;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>One part of a node, with its defaults, groups, health checks, start and stop.</summary>
/// <remarks>Its constructor changes nothing, and throws a <see cref="ConfigurationException"/> for a wrong declaration.</remarks>
internal abstract class NodeFeature
{
    /// <summary>At most one for each stage. A step adds its stop with <see cref="NodeLifecycle.OnStop"/>.</summary>
    public virtual IEnumerable<StartStep> Steps => [];

    public virtual IEnumerable<FeatureCheck> HealthChecks => [];

    /// <summary>Its jobs in <see cref="AkkaInternals"/>. They are checked before the first step of any feature.</summary>
    public virtual IEnumerable<AkkaUse> AkkaUses => [];

    /// <summary>The state machines of its own groups. A restored copy of such a group needs them.</summary>
    public virtual IEnumerable<Func<IStateMachine>> Machines => [];

    /// <summary>The groups that the application's services may ask for. <see cref="IHostedNode.AddGroup"/> starts a group.</summary>
    public virtual IEnumerable<FeatureGroup> InjectedGroups(HostParts parts) => [];

    /// <summary>Gets the settings of each group of a node with a disk, before the group starts.</summary>
    public virtual GroupSettings Adapt(GroupSettings group) => group;

    /// <summary>Throws a <see cref="ConfigurationException"/> for a service that the feature will lack, before the folder opens.</summary>
    public virtual void RequireServices(IServiceProvider services, Config hocon)
    {
    }

    /// <summary>Adds HOCON and serializers. The builder has those of the earlier features.</summary>
    public virtual void Configure(AkkaConfigurationBuilder akka)
    {
    }

    /// <summary>Why this process must fail its probes, although its groups work; usually null.</summary>
    public virtual string? WhyShutOut(HostParts parts) => null;

    /// <summary>Why the feature cannot serve yet; usually null. Nobody asks any more once the node has served.</summary>
    public virtual Task<string?> WhyStartingAsync(HostParts parts) => Task.FromResult<string?>(null);

    /// <summary>Adds to what this process tells the others about itself.</summary>
    public virtual Task<ProcessReport> AddToReportAsync(HostParts parts, ProcessReport report) => Task.FromResult(report);
}

/// <summary>What a feature does in one stage of the start.</summary>
internal sealed record StartStep(NodeStage Stage, Func<HostParts, Task> RunAsync)
{
    public static StartStep In(NodeStage stage, Action<HostParts> run) => new(stage, parts =>
    {
        run(parts);
        return Task.CompletedTask;
    });
}

/// <summary>A health check with the tag <c>replication</c>.</summary>
/// <param name="Probe">The further tag <c>ready</c> or <c>live</c>; null for a check that fails no probe.</param>
internal sealed record FeatureCheck(
    string Name, Func<HostParts, CancellationToken, Task<HealthCheckResult>> RunAsync, string? Probe = null)
{
    public FeatureCheck(string name, Func<HostParts, HealthCheckResult> run) : this(name, (parts, _) => Task.FromResult(run(parts)))
    {
    }

    /// <summary>Degraded while Akka lacks an internal that this process uses.</summary>
    public static FeatureCheck OfAkka { get; } = new("akka-internals", parts =>
        parts.AkkaCheck.Trouble is { } trouble ? HealthCheckResult.Degraded(trouble) : HealthCheckResult.Healthy());

    public string[] Tags => Probe is null ? ["replication"] : ["replication", Probe];
}

/// <summary>A feature that only sets Akka up.</summary>
internal sealed class AkkaSettings(Action<AkkaConfigurationBuilder> add) : NodeFeature
{
    public override void Configure(AkkaConfigurationBuilder akka) => add(akka);
}
