using Akka.Actor;

namespace Actors.Hosting;

/// <summary>The phase of Akka's shutdown in which the replicas end. It comes last, because an application may write in any other.</summary>
internal static class StoreStatePhase
{
    public const string Hocon = $$"""
        akka.coordinated-shutdown.phases {
          {{Name}}.depends-on = [before-actor-system-terminate]
          actor-system-terminate.depends-on = [{{Name}}]
        }
        """;

    public const string Name = "replication-store-state";

    /// <summary>False when the application has ordered the last phases itself.</summary>
    public static bool Runs(ActorSystem system) =>
        system.Settings.Config.GetStringList("akka.coordinated-shutdown.phases.actor-system-terminate.depends-on").Contains(Name);
}
