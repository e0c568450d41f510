using System.Collections.Concurrent;
using Akka.Actor;

namespace Actors.Delivery;

/// <summary>The senders and receivers of one actor system that have ended by a fault.</summary>
internal sealed class LinkHealth : IExtension
{
    private readonly ConcurrentDictionary<string, string> _faults = new(StringComparer.Ordinal);    // by path, which a successor has too

    /// <summary>One line for each fault.</summary>
    public IReadOnlyList<string> Faults => [.. _faults.Values.Order(StringComparer.Ordinal)];

    public static LinkHealth Of(ActorSystem system) => system.WithExtension<LinkHealth, Id>();

    public void Report(IActorRef actor, string fault) => _faults[actor.Path.ToStringWithoutAddress()] = fault;

    public void Clear(IActorRef actor) => _faults.TryRemove(actor.Path.ToStringWithoutAddress(), out _);

    internal sealed class Id : ExtensionIdProvider<LinkHealth>
    {
        public override LinkHealth CreateExtension(ExtendedActorSystem system) => new();
    }
}
