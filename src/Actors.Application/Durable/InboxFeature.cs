using Actors.Hosting;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Durable;

/// <summary>Starts the <see cref="InboxGuard"/>, which all classes of entities share.</summary>
internal sealed class InboxFeature : NodeFeature
{
    public const string PausedLine = $"this node's entities handle no messages and timers: start it without {InboxGuard.PauseSetting}";

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Application, Start)];

    public override void RequireServices(IServiceProvider services, Config hocon) => _ = InboxGuard.IsPausedIn(hocon);

    private static void Start(ExtendedActorSystem system)
    {
        var guard = InboxGuard.Of(system);
        guard.Start();
        if (guard.IsPaused)
            system.Log.Warning("{0}", PausedLine);
    }
}
