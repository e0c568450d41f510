using Akka.Actor;
using Akka.Actor.Setup;

namespace Actors.Hosting.Monitoring;

/// <summary>Fails the probes of a process that gets no lease although other members do, or whose actors an import shuts out.</summary>
internal sealed class MemberReadiness(Func<ActorSystem, string?> whyShutOut) : Setup
{
    private readonly Func<ActorSystem, string?> _whyShutOut = whyShutOut;

    /// <summary>Usually null.</summary>
    public static string? WhyShutOut(ActorSystem system) =>
        system.Settings.Setup.Get<MemberReadiness>() is { HasValue: true, Value: var readiness } ? readiness._whyShutOut(system) : null;
}
