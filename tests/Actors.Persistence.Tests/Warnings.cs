using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;

namespace Actors.Persistence.Tests;

/// <summary>A logger that keeps the warnings of its actor system, from its start on.</summary>
public sealed class Warnings : ReceiveActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentQueue<string>> Lines = [];

    public Warnings()
    {
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
        Receive<Warning>(warning => Lines.GetOrCreateValue(Context.System).Enqueue($"{warning.Message}"));
        ReceiveAny(_ => { });
    }

    public static string Settings => $"akka {{ loglevel = WARNING, loggers = [\"{typeof(Warnings).AssemblyQualifiedName}\"] }}";

    public static IEnumerable<string> Of(ActorSystem system) => Lines.GetOrCreateValue(system);
}
