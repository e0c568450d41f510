using Actors.Hosting;
using Actors.Wire;
using Akka.Configuration;
using Akka.Hosting;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>Lets the journal decide which members are alive. It follows the clustering and the journal in a plan.</summary>
internal sealed class FailoverFeature : NodeFeature
{
    public FailoverFeature(Config config) => FailoverSettings.RequireAkkasMailboxes(config);

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, parts => _ = parts.Failover)];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("failover", parts => parts.Failover.Health)];

    public override IEnumerable<AkkaUse> AkkaUses =>
        [MailboxAccess.Use, LateDeallocations.Use, Joins.Use, Reconnects.Use, EarlyTicks.Use, HandOffRepeats.Use, StateWrites.Use];

    // Mailboxes need the two setups while Akka still creates the actor system.
    public override void Configure(AkkaConfigurationBuilder akka) =>
        FailoverSettings.AddTo(akka.AddSetup(new Gates(NodePlan.Of(akka).Platform.Clock)).AddSetup(new HeldJoins()));

    public override string? WhyShutOut(HostParts parts) => parts.Existing<FastFailover>()?.WhyShutOut;
}
