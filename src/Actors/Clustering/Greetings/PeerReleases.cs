using Actors.Membership;
using Actors.Replication;
using Actors.Wire;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>Refuses the nodes from before <see cref="ReleaseVersions.OldestPeer"/>: it ignores them, and sends them nothing.</summary>
/// <remarks>A greeting of that release does not name it, and looks like an earlier one. So its sender is asked for its status.</remarks>
/// <param name="askStatus">Asks the process at an address about a group, and returns the number of the question.</param>
internal sealed class PeerReleases(PeerGate gate, Func<string, GroupId, long> askStatus, ILoggingAdapter log)
{
    private readonly Dictionary<string, Peer> _peers = [];      // by address

    public bool IsRefused(string address) => gate.IsBarred(address);

    /// <summary>The line about a refused node that still runs; null for none.</summary>
    public string? RefusalAt(TimeSpan now) =>
        _peers.Values.FirstOrDefault(peer => peer.Refusal is not null && now - peer.HeardAt < RootKeeper.DownAfter)?.Refusal;

    /// <summary>False for the greeting of a refused node, and until the status of its sender has come.</summary>
    public bool Accepts(Greeting greeting, TimeSpan now)
    {
        // Without an id, a node has no group in common with this one, and no vote. It is asked when it has the id.
        if (greeting.Release is null && greeting.Id == 0)
            return true;
        var peer = PeerAt(greeting.From);
        peer.HeardAt = now;
        if (peer.IsJudged)
            return peer.Refusal is null;
        if (greeting.Release is { } release)
            return Judge(peer, isOlder: release < ReleaseVersions.OldestPeer, release.ToString());
        Ask(peer, ReservedGroups.Root);
        return false;
    }

    /// <summary>For a listed node that does not greet. A release without the metadata group only answers for the other groups.</summary>
    public void AskSilent(NodeId node, string address, GroupId group) =>
        Ask(_peers.GetValueOrDefault(address) ?? PeerAt(new NodeCard(node, Address: address)), group);

    public void OnStatus(StatusReply reply, TimeSpan now)
    {
        var status = reply.Status;
        if (_peers.Values.FirstOrDefault(peer => peer.Card.Name == status.Node && peer.Questions.Contains(reply.Number)) is not { } asked)
            return;
        asked.HeardAt = now;
        if (!asked.IsJudged)
            Judge(asked, isOlder: status.HighestLevel < GroupLevel.Base, status.Labels.GetValueOrDefault(NodeStatus.LibraryLabel));
    }

    // Each start of a node is judged anew, because it may be an upgrade.
    private Peer PeerAt(NodeCard card)
    {
        if (_peers.TryGetValue(card.Address, out var known) && known.Card.IsSameRun(card))
            return known;
        if (_peers.Count >= 2 * RootRules.MaxNodes)
            _peers.Clear();
        return _peers[card.Address] = new Peer(card.WithoutDetails());
    }

    private void Ask(Peer peer, GroupId group)
    {
        const int MostOpen = 64;

        if (peer.Questions.Count == MostOpen)
            peer.Questions.Dequeue();
        peer.Questions.Enqueue(askStatus(peer.Card.Address, group));
    }

    private bool Judge(Peer peer, bool isOlder, string? version)
    {
        peer.IsJudged = true;
        gate.Bar(peer.Card.Address, isOlder);
        if (!isOlder)
            return true;
        peer.Refusal = $"{peer.Card.Name} runs {(version is null ? "an older release" : $"Actors {version}")} and is refused: "
            + $"upgrade it to {ReleaseVersions.OldestPeer} first, or stop all nodes and upgrade them together";
        log.Warning("{0}", peer.Refusal);
        return false;
    }

    private sealed class Peer(NodeCard card)
    {
        public NodeCard Card => card;

        public Queue<long> Questions { get; } = [];

        public bool IsJudged { get; set; }

        public string? Refusal { get; set; }

        public TimeSpan HeardAt { get; set; }
    }
}
