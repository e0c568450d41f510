using Actors.Hosting;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Persistence.Failover;

/// <summary>Lets the journal decide which members are alive. It follows the clustering and the journal in a plan.</summary>
internal sealed class FailoverFeature : NodeFeature
{
    public FailoverFeature(Config config) => FailoverSettings.RequireAkkasMailboxes(config);

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, system => FastFailover.Of(system))];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("failover", system => FastFailover.Of(system).Health)];

    // Mailboxes need the two setups while Akka still creates the actor system.
    public override void Configure(AkkaConfigurationBuilder akka) =>
        FailoverSettings.AddTo(akka.AddSetup(new Gates(NodePlan.Of(akka).Platform.Clock)).AddSetup(new HeldJoins()));

    public override string? WhyShutOut(ActorSystem system) =>
        system.HasExtension<FastFailover>() ? FastFailover.Of(system).WhyShutOut : null;
}
