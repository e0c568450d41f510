using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using static Actors.Wire.AkkaInternals;

namespace Actors.Hosting;

/// <summary>Gives a plan to the builder of Akka.Hosting. Every entry point ends here.</summary>
internal static class PlanHosting
{
    /// <summary>The HOCON that the builder has so far.</summary>
    public static Config Hocon(this AkkaConfigurationBuilder akka) => akka.Configuration.GetOrElse(Config.Empty);

    /// <summary>Takes the plan's platform, and adds the features that the builder lacks.</summary>
    public static AkkaConfigurationBuilder WithPlan(this AkkaConfigurationBuilder akka, NodePlan plan)
    {
        var earlier = NodePlan.Of(akka);
        Replace(akka, earlier.On(plan.Platform));
        if (plan.Platform.Transport is { } transport)
        {
            var classes = $"transport-class = \"{transport}\", shared-transport-class = \"{transport}\"";
            akka.AddHocon($"akka.remote.dot-netty.tcp {{ {classes} }}", HoconAddMode.Prepend);
        }

        return akka.WithFeatures([.. plan.Features.Except(earlier.Features)]);
    }

    /// <summary>The features add their settings now. They start at the latest where this call stands among the callbacks.</summary>
    public static AkkaConfigurationBuilder WithFeatures(this AkkaConfigurationBuilder akka, params IReadOnlyList<NodeFeature> features)
    {
        var declared = NodePlan.Of(akka).With(features);
        foreach (var feature in features)
        {
            foreach (var step in feature.Steps)
                AddCallback(akka, feature, step.Stage, declared);
            feature.Configure(akka);
            Replace(akka, NodePlan.Of(akka).With(feature));
            foreach (var check in feature.HealthChecks)
                akka.WithHealthCheck(check.Name, (system, _, stop) => check.RunAsync(HostParts.Of(system), stop), tags: check.Tags);
        }

        return akka;
    }

    /// <summary>The actors that <paramref name="add"/> adds start before all others, because those may wait for the node.</summary>
    public static void StartFirst(AkkaConfigurationBuilder akka, Action add)
    {
        var starters = StartOrder.Starters?.GetValue(akka) as List<ActorStarter> ?? [];
        List<ActorStarter> earlier = [.. starters];
        starters.Clear();
        add();
        starters.AddRange(earlier);
    }

    private static void AddCallback(AkkaConfigurationBuilder akka, NodeFeature feature, NodeStage stage, NodePlan declared)
    {
        if (stage is NodeStage.Import)
            StartFirst(akka, () => akka.WithActors(new ActorStarter(StartAsync)));
        else if (stage >= NodeStage.Serving)
            akka.AddStartup(new StartupTask(StartAsync));
        else if (stage >= NodeStage.Replication)        // the earlier stages start with the node
            akka.WithActors(new ActorStarter(StartAsync));

        Task StartAsync(ActorSystem system, IActorRegistry _) => HostParts.Of(system).Lifecycle.StartAsync(feature, stage, declared);
    }

    private static void Replace(AkkaConfigurationBuilder akka, NodePlan plan)
    {
        akka.Setups.RemoveWhere(setup => setup is NodePlan);
        akka.AddSetup(plan);
    }
}
