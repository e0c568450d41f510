using Actors.Membership;

namespace Actors.Replication;

/// <summary>The <see cref="RunningHash"/> of a replica at an applied index.</summary>
/// <param name="Index">0 while the group's level has no running hash.</param>
/// <param name="Log">A part of the entry's hash. After a loss, two replicas may have applied different entries at one index.</param>
/// <param name="Value">The running hash.</param>
internal readonly record struct AppliedHash(long Index, long Log, long Value);

/// <summary>Two replicas got different results for an entry after <paramref name="Equal"/>, and up to <paramref name="Index"/>.</summary>
internal sealed record Divergence(NodeId Node, NodeId Follower, long Equal, long Index)
{
    public string Line => $"{Node} and {Follower} differ since {Entries}";

    private string Entries => Equal + 1 == Index ? $"index {Index}" : $"an index from {Equal + 1} to {Index}";

    public static string AdviceFor(GroupId group) => $"run 'actors verify --group {group}', then 'actors replace-state'";
}

/// <summary>Compares the running hashes of a replica's followers with its own. It cannot tell who is right, so it only reports.</summary>
/// <remarks>
/// It keeps only the hash at the end of each applied batch. Followers mostly stop there too, and always when the writes pause.
/// A report that cannot be compared is dropped, because each later hash contains the difference.
/// </remarks>
internal sealed class DivergenceDetector(NodeId self, Action<Divergence> found)
{
    private const int MaxHashes = 512;

    private readonly List<AppliedHash> _recent = [];
    private readonly Dictionary<NodeId, Follower> _followers = [];

    /// <summary>The differences that still last, oldest first. Any thread may read them.</summary>
    public IReadOnlyList<Divergence> Present { get; private set; } = [];

    public void OnApplied(AppliedHash own)
    {
        if (_followers.Count == 0)
            return;
        Remember(own);
        foreach (var follower in _followers.Values)
            Compare(follower);
    }

    public void OnReport(NodeId from, AppliedHash reported, AppliedHash own)
    {
        if (reported.Index <= 0)
            return;
        Remember(own);
        if (!_followers.TryGetValue(from, out var follower))
            _followers[from] = follower = new Follower(from);
        follower.Reported = reported;
        Compare(follower);
    }

    /// <summary>Forgets all other followers, with their differences.</summary>
    public void KeepOnly(IReadOnlyList<NodeId> nodes)
    {
        foreach (var node in _followers.Keys.Except(nodes).ToList())
            _followers.Remove(node);
        Present = [.. Present.Where(each => nodes.Contains(each.Follower))];
    }

    private void Remember(AppliedHash own)
    {
        if (_recent.Count > 0 && _recent[^1].Index == own.Index)
            return;
        if (_recent.Count == MaxHashes)
            _recent.RemoveRange(0, MaxHashes / 2);
        _recent.Add(own);
    }

    private void Compare(Follower follower)
    {
        var reported = follower.Reported;
        if (reported.Index <= follower.Compared)
            return;
        if (OwnAt(reported.Index) is not { } own || own.Log != reported.Log)
            return;     // in a chain, the follower applies first
        var differs = own.Value != reported.Value;
        if (differs && !follower.Differs)
            Begin(new Divergence(self, follower.Node, follower.Compared, reported.Index));
        else if (!differs && follower.Differs)
            End(follower.Node);
        follower.Differs = differs;
        follower.Compared = reported.Index;
    }

    private AppliedHash? OwnAt(long index)
    {
        for (var i = _recent.Count - 1; i >= 0 && _recent[i].Index >= index; i--)
        {
            if (_recent[i].Index == index)
                return _recent[i];
        }

        return null;
    }

    private void Begin(Divergence divergence)
    {
        Present = [.. Present, divergence];
        found(divergence);
    }

    private void End(NodeId follower) => Present = [.. Present.Where(each => each.Follower != follower)];

    private sealed class Follower(NodeId node)
    {
        public NodeId Node => node;

        public AppliedHash Reported { get; set; }

        public long Compared { get; set; }

        public bool Differs { get; set; }
    }
}
