using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;

namespace Actors.Application.Tests;

/// <summary>A logger that keeps the warnings of its actor system, from its start on.</summary>
public sealed class Warnings : ReceiveActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentQueue<Warning>> Logged = [];

    public Warnings()
    {
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
        Receive<Warning>(warning => Logged.GetOrCreateValue(Context.System).Enqueue(warning));
        ReceiveAny(_ => { });
    }

    public static string Settings => $"akka {{ loglevel = WARNING, loggers = [\"{typeof(Warnings).AssemblyQualifiedName}\"] }}";

    public static IEnumerable<string> Of(ActorSystem system, Func<Type, bool>? isSource = null) =>
        from warning in Logged.GetOrCreateValue(system)
        where isSource is null || isSource(warning.LogClass)
        select $"{warning.Message}";
}
