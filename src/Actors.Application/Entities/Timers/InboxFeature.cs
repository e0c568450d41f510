using Actors.Hosting;
using Actors.Persistence.Members;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;

namespace Actors.EntityRuntime;

/// <summary>Starts the <see cref="InboxGuard"/>, which all classes of entities share.</summary>
internal sealed class InboxFeature : NodeFeature
{
    public const string PausedLine = $"this node's entities handle no messages and timers: start it without {InboxGuard.PauseSetting}";

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Application, Start)];

    public override void RequireServices(IServiceProvider services, Config hocon) => _ = InboxGuard.IsPausedIn(hocon);

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        NodeRole.Add(akka, ErasureRoles.Known);
        NodeRole.Add(akka, ErasureRoles.KnowsTransactions);
    }

    private static void Start(HostParts parts)
    {
        var guard = parts.Entities.Inboxes;
        guard.Start(parts.Lifecycle);
        if (guard.IsPaused)
            parts.System.Log.Warning("{0}", PausedLine);
    }
}
