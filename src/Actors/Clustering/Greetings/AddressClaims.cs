namespace Actors.Clustering;

/// <summary>Decides whether another node has moved to a new address, or whether the process there is a clone of it.</summary>
/// <remarks>
/// The former address is probed. Only one process can open a data folder, so an answer proves that there are two folders.
/// Each node decides alone, because all addresses may change while the root has no quorum.
/// </remarks>
/// <param name="lastGreeting">The number of this node's last greeting.</param>
internal sealed class AddressClaims(LocalRoot local, RootStore store, AddressBook book, IMemberNetwork network, Func<long> lastGreeting)
{
    /// <summary>How long a former address gets to answer. With the pause before the next greeting, a move takes at most 2 s.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(1_700);

    /// <summary>Probes are counted too, so that a pause of this process makes no address look silent.</summary>
    private const int LeastProbes = 4;

    private const int MaxClaims = 4 * RootRules.MaxNodes;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(150);

    /// <summary>An undecided claim begins again after this time. A proven clone is remembered.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly List<Claim> _claims = [];

    // The proven clones are stored. After a restart of the whole cluster, no original would answer in time to prove them again.
    private NodeCard[] _clones = store.Get(RootStore.Clones, (ref r) => r.List(NodeCard.Read)) ?? [];

    /// <summary>The processes that wait for a verdict. Others hear of them early, so that all nodes probe at the same time.</summary>
    public IEnumerable<NodeCard> Undecided => _claims.Where(claim => claim is { Rival: null, HasAnswered: true })
        .Select(claim => claim.Card.WithoutDetails()).Take(RootRules.MaxNodes);

    /// <summary>The process that this node knows in place of a card, at another address; usually null.</summary>
    /// <remarks>A new data folder is no clone. Its own <see cref="Admission"/> waits for the earlier process.</remarks>
    public NodeCard? IncumbentOf(NodeCard card)
    {
        var known = card.Name == local.Card.Name ? local.Card : book.Best(card.Name);
        if (known is null || known.Address == card.Address)
            return null;
        var wasReplaced = local.Copy.Node(card.Name)?.Former.Contains(card.Incarnation) is true;
        return known.Incarnation == card.Incarnation || wasReplaced ? known : null;
    }

    /// <summary>Begins to probe for a move that a third node has reported.</summary>
    public void HearOf(NodeCard card, TimeSpan now)
    {
        if (card.Name != local.Card.Name && IncumbentOf(card) is { } incumbent && card.Start > incumbent.Start)
            ClaimOf(card, incumbent, now);
    }

    /// <summary>Decides on the sender of a greeting, and moves its address when it is admitted.</summary>
    public (Verdict Verdict, NodeCard? Rival) Judge(Greeting greeting, TimeSpan now)
    {
        var card = greeting.From;
        if (IncumbentOf(card) is not { } incumbent)
            return (Verdict.Admitted, null);
        if (card.Name == local.Card.Name)
            return (Verdict.Duplicate, incumbent);

        // The process at the recorded address gets its name back from one that only this node has admitted.
        var claim = ClaimOf(card, incumbent, now);
        if (local.Copy.HasAddress(card))
            return claim.HasAnswered ? Admit(card) : (Verdict.Pending, null);
        if (claim.Rival is { } rival)
            return (Verdict.Duplicate, rival);
        if (_clones.Any(card.IsSameRun))
            return (Verdict.Duplicate, incumbent);
        if (MissedStart(greeting) is { } recorded)
            return (Verdict.Diverged, recorded);
        var hasEnded = claim.IsAddressReused || incumbent.Address == local.Card.Address || network.HasClosed(incumbent.Address);
        var isSilent = claim.Probes >= LeastProbes && now - claim.Since >= Timeout;
        return hasEnded || isSilent ? Admit(card) : (Verdict.Pending, null);
    }

    /// <summary>Notes who has answered the greeting with this number.</summary>
    public void OnAnswer(NodeCard from, long number)
    {
        foreach (var claim in _claims.Where(claim => number > claim.LastGreeting))
        {
            claim.HasAnswered |= from.IsSameRun(claim.Card);
            if (from.Address != claim.Incumbent.Address)
                continue;
            if (from.Incarnation != claim.Incumbent.Incarnation)
                claim.IsAddressReused = true;
            else if (!local.Copy.HasAddress(claim.Card))
                ProveClone(claim, from);
        }
    }

    /// <summary>The addresses that must be greeted now.</summary>
    public List<string> TakeProbes(TimeSpan now)
    {
        _claims.RemoveAll(claim => IsOutdated(claim, now));
        List<string> addresses = [];
        foreach (var claim in _claims.Where(claim => claim.Rival is null && now >= claim.NextProbe))
        {
            claim.Probes++;
            claim.NextProbe = now + ProbeInterval;
            addresses.AddRange([claim.Incumbent.Address, claim.Card.Address]);
        }

        return addresses;
    }

    private void ProveClone(Claim claim, NodeCard rival)
    {
        claim.Rival = rival;
        if (_clones.Any(claim.Card.IsSameRun))
            return;
        _clones = [.. _clones.TakeLast(RootRules.MaxNodes - 1), claim.Card.WithoutDetails()];
        store.Put(RootStore.Clones, w => w.List(_clones, clone => clone.Write(w)));
    }

    private bool IsOutdated(Claim claim, TimeSpan now) =>
        claim.Rival is null && (now - claim.Since >= Lifetime || IncumbentOf(claim.Card)?.Address != claim.Incumbent.Address);

    private (Verdict, NodeCard?) Admit(NodeCard card)
    {
        book.Move(card);
        return (Verdict.Admitted, null);
    }

    // Clones with a quorum record their starts in a root of their own. So they stay out while their originals restart, too.
    private NodeCard? MissedStart(Greeting greeting)
    {
        var knowsLatest = local.IsCurrent && local.Copy.Cluster.IsSettled;
        if (!knowsLatest || greeting.Handshake?.Starts is not [_, ..] starts)
            return null;
        return local.Copy.CardOf(greeting.From) is { } recorded && !starts.Contains(recorded.Start) ? recorded : null;
    }

    private Claim ClaimOf(NodeCard card, NodeCard incumbent, TimeSpan now)
    {
        if (_claims.Find(claim => claim.Card.IsSameRun(card) && !IsOutdated(claim, now)) is { } known)
            return known;
        if (_claims.Count == MaxClaims)
            _claims.RemoveAt(0);
        _claims.Add(new Claim(card, incumbent, now, lastGreeting()) { NextProbe = now });
        return _claims[^1];
    }

    /// <param name="LastGreeting">Only answers to later greetings show that a process still runs.</param>
    private sealed record Claim(NodeCard Card, NodeCard Incumbent, TimeSpan Since, long LastGreeting)
    {
        public int Probes { get; set; }

        public TimeSpan NextProbe { get; set; }

        /// <summary>False while the claim may be a late message of a process that has ended.</summary>
        public bool HasAnswered { get; set; }

        public bool IsAddressReused { get; set; }

        /// <summary>The process that has answered at the former address.</summary>
        public NodeCard? Rival { get; set; }
    }
}
