using Akka.Actor;

namespace Actors.Hosting;

/// <summary>Keeps a new process out of service until each of its features can serve.</summary>
/// <remarks>A later pause does not count. It usually hits all nodes at once, and a balancer without nodes helps nobody.</remarks>
internal sealed class FirstReadiness(ActorSystem system) : IExtension
{
    private volatile bool _hasServed;

    public static FirstReadiness Of(ActorSystem system) => system.WithExtension<FirstReadiness, Id>();

    public async Task<IReadOnlyList<string>> WhyNotYetAsync()
    {
        if (_hasServed)
            return [];
        var answers = await Task.WhenAll(NodePlan.Of(system).Features.Select(each => each.WhyStartingAsync(system))).ConfigureAwait(false);
        List<string> reasons = [.. answers.OfType<string>()];
        if (reasons.Count == 0)
            _hasServed = true;
        return reasons;
    }

    private sealed class Id : ExtensionIdProvider<FirstReadiness>
    {
        public override FirstReadiness CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
