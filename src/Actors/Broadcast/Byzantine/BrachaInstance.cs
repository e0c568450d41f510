namespace Actors.Broadcast;

/// <summary>The numbers of members that matter when some of <paramref name="Members"/> lie.</summary>
internal readonly record struct ByzantineQuorums(int Members)
{
    /// <summary>How many members may lie: f.</summary>
    public int Liars => (Members - 1) / 3;

    /// <summary>Any two sets of this size share a correct member.</summary>
    public int Overlapping => ((Members + Liars) / 2) + 1;

    /// <summary>A set of this size has a correct member.</summary>
    public int OneCorrect => Liars + 1;

    /// <summary>A set of this size has more correct members than there are liars.</summary>
    public int MostlyCorrect => (2 * Liars) + 1;
}

/// <summary>Bracha's broadcast of one message, as one member sees it (Bracha, Information and Computation 75, 1987).</summary>
internal sealed class BrachaInstance(ByzantineQuorums quorums)
{
    private readonly Tally _echoes = new(), _readies = new();

    /// <summary>The body that this member holds. It may differ from the decided one.</summary>
    public (Item Item, BodyHash Hash)? Body { get; set; }

    /// <summary>The hash that this member has echoed.</summary>
    public BodyHash? Echoed { get; set; }

    /// <summary>The hash that this member is ready for.</summary>
    public BodyHash? Readied { get; private set; }

    /// <summary>The hash of the body that all correct members deliver.</summary>
    public BodyHash? Decided { get; private set; }

    public bool IsDeliverable => Decided is not null && Decided == Body?.Hash;

    public bool LacksBody => Decided is not null && !IsDeliverable;

    public bool HasVoteOf(int rank) => _echoes.Has(rank) || _readies.Has(rank);

    /// <summary>Counts an echo. True when this member becomes ready by it.</summary>
    public bool OnEcho(int rank, BodyHash hash) => _echoes.Add(rank, hash) >= quorums.Overlapping && BecomeReady(hash);

    /// <summary>Counts a ready. True when this member becomes ready by it.</summary>
    public bool OnReady(int rank, BodyHash hash)
    {
        var count = _readies.Add(rank, hash);
        if (count >= quorums.MostlyCorrect)
            Decided ??= hash;
        return count >= quorums.OneCorrect && BecomeReady(hash);
    }

    private bool BecomeReady(BodyHash hash)
    {
        if (Readied is not null)
            return false;
        Readied = hash;
        return true;
    }

    /// <summary>The votes of one round. Only the first vote of each member counts.</summary>
    private sealed class Tally
    {
        private readonly Dictionary<BodyHash, int> _counts = [];
        private ulong _voters;

        public bool Has(int rank) => (_voters & (1UL << rank)) != 0;

        /// <summary>Returns the votes for <paramref name="hash"/>, or 0 when the member has voted before.</summary>
        public int Add(int rank, BodyHash hash)
        {
            if (Has(rank))
                return 0;
            _voters |= 1UL << rank;
            return _counts[hash] = _counts.GetValueOrDefault(hash) + 1;
        }
    }
}
