using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;

namespace Actors.Persistence.Tests;

/// <summary>A logger that keeps the warnings of its actor system, from its start on. It leaves out those about delays.</summary>
public sealed class Warnings : ReceiveActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentQueue<string>> Lines = [];

    /// <summary>These actors warn when a heartbeat, an answer or a sync comes late. That depends on the load of the machine.</summary>
    private static readonly string[] WatchersOfTime = ["ClusterHeartbeatSender", "ShardRegion", "DDataShardCoordinator", "StoreWriter"];

    public Warnings()
    {
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
        Receive<Warning>(warning => WatchersOfTime.Contains(warning.LogClass.Name), _ => { });
        Receive<Warning>(warning => Lines.GetOrCreateValue(Context.System).Enqueue($"{warning.Message}"));
        ReceiveAny(_ => { });
    }

    public static string Settings => $"akka {{ loglevel = WARNING, loggers = [\"{typeof(Warnings).AssemblyQualifiedName}\"] }}";

    public static IEnumerable<string> Of(ActorSystem system) => Lines.GetOrCreateValue(system);
}
