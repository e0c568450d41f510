using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Calls;

/// <summary>Another process with direct calls.</summary>
/// <param name="gone">Cancelled when the process is no member any more.</param>
internal sealed class CallPeer(CallNode node, Address address, CancellationToken gone)
{
    public CallRoute Route { get; } = new(node, address, gone);

    public CancellationToken Gone => gone;

    /// <summary>Guards <see cref="LastSequence"/> and the delivery, because a connection and a detour may both bring frames.</summary>
    public Lock Receiving { get; } = new();

    public long LastSequence { get; set; }

    /// <summary>The last connection that it has opened.</summary>
    public IDisposable? Incoming { get; set; }
}

/// <summary>The members of the Akka cluster that have direct calls. It has no mailbox, and runs in Akka's publisher.</summary>
internal sealed class CallPeers(CallNode node) : MinimalActorRef
{
    public const string Role = "actors-direct-calls";

    private readonly ConcurrentDictionary<Address, Entry> _members = [];

    public override ActorPath Path { get; } = node.System.Provider.TempPath();

    public override IActorRefProvider Provider => node.System.Provider;

    public CallPeer? Find(Address address) => _members.TryGetValue(address, out var member) ? member.Peer : null;

    public CallPeer? Find(Address address, long uid) =>
        _members.TryGetValue(address, out var member) && member.Uid == uid ? member.Peer : null;

    /// <summary>A process of which the gossip has not told yet. It gets no connection, and is not kept.</summary>
    public CallPeer Stranger(Address address) => new(node, address, new CancellationToken(canceled: true));

    /// <inheritdoc cref="CallRoute.FlushAsync"/>
    public Task FlushAsync() => Task.WhenAll(_members.Values.Select(member => member.Peer.Route.FlushAsync()));

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is not ClusterEvent.IMemberEvent { Member: var member } || member.Address == node.Self.Address)
            return;
        var isKnown = Find(member.Address, member.UniqueAddress.Uid) is not null;
        var isRemoved = member.Status is MemberStatus.Removed;
        var endsKnownProcess = isRemoved ? isKnown : !isKnown;
        if (endsKnownProcess && _members.TryRemove(member.Address, out var earlier))
            _ = earlier.Gone.CancelAsync();     // Akka's quarantine does not cover our connections
        if (isKnown || isRemoved || !member.HasRole(Role))
            return;
        var gone = new CancellationTokenSource();
        _members[member.Address] = new Entry(member.UniqueAddress.Uid, new CallPeer(node, member.Address, gone.Token), gone);
    }

    private sealed record Entry(long Uid, CallPeer Peer, CancellationTokenSource Gone);
}
