using System.Collections.Concurrent;
using Actors.Timing;
using Akka.Actor;
using Akka.Remote;

namespace Actors.Hosting.Connections;

/// <summary>Spaces the attempts to reach a quarantined address. Thread-safe.</summary>
/// <remarks>
/// Akka pauses after a failed connection, but not for such an address: each message opens a connection, and logs three lines.
/// Only a new process can end a quarantine. It connects first, to join its cluster, and that ends the pause.
/// </remarks>
internal sealed class QuarantineBackoff(IClock clock)
{
    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(10));

    private readonly ConcurrentDictionary<Address, (TimeSpan Pause, TimeSpan Until)> _quarantined = [];

    /// <summary>True while messages to the address are to be dropped.</summary>
    public bool IsPaused(Address address) => _quarantined.TryGetValue(address, out var last) && clock.Elapsed < last.Until;

    public void Subscribe(ExtendedActorSystem system)
    {
        var subscriber = new Subscriber(system, this);
        foreach (var type in new[] { typeof(QuarantinedEvent), typeof(AssociationErrorEvent), typeof(AssociatedEvent) })
            system.EventStream.Subscribe(subscriber, type);
    }

    public void OnEvent(object news)
    {
        switch (news)
        {
            case QuarantinedEvent e: _quarantined.TryAdd(e.Address, default); break;
            case AssociationErrorEvent { IsInbound: false } e: OnFailure(e.RemoteAddress); break;

            // The quarantined process itself may have connected, so the address stays known.
            case AssociatedEvent e when _quarantined.ContainsKey(e.RemoteAddress): _quarantined[e.RemoteAddress] = default; break;
        }
    }

    /// <summary>A process has answered at the address, so Akka has ended the quarantine.</summary>
    public void Forget(Address address) => _quarantined.TryRemove(address, out _);

    private void OnFailure(Address address)
    {
        if (!_quarantined.TryGetValue(address, out var last) || clock.Elapsed < last.Until)
            return;
        var pause = Backoff.Next(last.Pause);
        _quarantined.TryUpdate(address, (pause, clock.Elapsed + pause), last);
    }

    /// <summary>It has no mailbox, so a pause has ended before the first message of a returning node is answered.</summary>
    private sealed class Subscriber(ExtendedActorSystem system, QuarantineBackoff backoff) : MinimalActorRef
    {
        public override ActorPath Path { get; } = system.Provider.TempPath();

        public override IActorRefProvider Provider => system.Provider;

        protected override void TellInternal(object message, IActorRef sender) => backoff.OnEvent(message);
    }
}
