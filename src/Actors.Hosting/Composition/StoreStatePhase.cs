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

    private const string Name = "replication-store-state";

    /// <summary>False when the application has ordered the last phases itself.</summary>
    public static bool TryAddTask(ActorSystem system, Func<Task<Akka.Done>> task)
    {
        if (!system.Settings.Config.GetStringList("akka.coordinated-shutdown.phases.actor-system-terminate.depends-on").Contains(Name))
            return false;
        CoordinatedShutdown.Get(system).AddTask(Name, Name, task);
        return true;
    }
}
