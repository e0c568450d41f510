using Actors.Membership;

namespace Actors.Hosting.Joining;

/// <summary>The next step of a node towards the Akka cluster.</summary>
internal enum JoinStep
{
    /// <summary>Do nothing: the node is in the right cluster, or waits for one that it can join.</summary>
    Wait,

    /// <summary>Found the cluster.</summary>
    Found,

    /// <summary>Leave the cluster, because most nodes are in another one.</summary>
    Leave,
}

/// <summary>Decides which node founds the Akka cluster. There must be only one cluster, because Akka never merges two.</summary>
/// <remarks>
/// A node founds a cluster when a majority of the configured nodes votes for it. Only a node outside any cluster votes, and for a while it votes for no other
/// candidate. So two nodes cannot have a majority at once. The first node becomes a candidate at once. Each other node waits longer than the one before it.
/// When the nodes start for the first time, only the first node is a candidate. If no other node answers, it founds the cluster without a majority, as Akka's
/// first seed node does. A node that restarts forgets its vote. So two clusters can still arise when nodes restart at the wrong moment. Then the nodes of the
/// smaller cluster leave it. All times come from one node's own clock, which never goes back.
/// </remarks>
internal sealed class ClusterFounding
{
    /// <summary>How long a node votes for no other candidate. In this time it can join the cluster that its candidate founds.</summary>
    public static readonly TimeSpan VoteLasts = TimeSpan.FromSeconds(10);

    /// <summary>How long an answer counts after its question was asked.</summary>
    public static readonly TimeSpan AnswerCounts = TimeSpan.FromSeconds(3);

    /// <summary>How much longer each node waits than the one before it, before it becomes a candidate.</summary>
    public static readonly TimeSpan Turn = TimeSpan.FromSeconds(5);

    /// <summary>How long most nodes must be in another cluster before a node leaves its own. It is longer than a change of members takes to reach all nodes.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long a restarted candidate with a majority waits for the other nodes, which may still be in the old cluster.</summary>
    public static readonly TimeSpan LateAnswers = TimeSpan.FromMilliseconds(500);

    private readonly NodeId _self;
    private readonly IReadOnlyList<NodeId> _nodes;
    private readonly int _place;
    private readonly bool _isNew;
    private readonly TimeSpan _start;
    private readonly TimeSpan _silence;
    private readonly Dictionary<NodeId, JoinAnswer> _answers = [];
    private readonly Dictionary<string, TimeSpan> _seenAt = [];     // the members of the last Patience
    private (NodeId Candidate, TimeSpan Until) _vote;
    private bool _hasFounded;
    private TimeSpan? _majoritySince;
    private TimeSpan? _outnumberedSince;
    private TimeSpan? _memberSince;

    /// <param name="self">This node.</param>
    /// <param name="nodes">All configured nodes, in the same order everywhere.</param>
    /// <param name="isNew">True when this node starts for the first time.</param>
    /// <param name="now">The time.</param>
    /// <param name="silence">How long the first node of a new cluster waits for an answer.</param>
    public ClusterFounding(NodeId self, IEnumerable<NodeId> nodes, bool isNew, TimeSpan now, TimeSpan silence)
    {
        _self = self;
        _nodes = [.. nodes];
        _place = Place(self);
        _isNew = isNew;
        _start = now;
        _silence = silence;
    }

    private int Majority => (_nodes.Count / 2) + 1;

    /// <summary>The question that this node sends to the others now.</summary>
    /// <param name="cluster">The cluster that it is in; empty for none.</param>
    /// <param name="now">The time.</param>
    public JoinQuestion Ask(string cluster, TimeSpan now)
    {
        var isItsTurn = _isNew ? _place == 0 : now - _start >= _place * Turn;

        // Fast failover may hold a founding back. The founder keeps its votes meanwhile, so that no second one arises.
        if (cluster.Length > 0)
            return new JoinQuestion(_self, now, IsCandidate: false);
        var mayStand = isItsTurn && _place < _nodes.Count;
        return new JoinQuestion(_self, now, _hasFounded || (mayStand && VotesFor(_self, now)));
    }

    /// <summary>This node's answer to a question.</summary>
    /// <param name="question">The question of another node.</param>
    /// <param name="cluster">The cluster that this node is in; empty for none.</param>
    /// <param name="now">The time.</param>
    public JoinAnswer Answer(JoinQuestion question, string cluster, TimeSpan now) =>
        new(_self, question.Asked, cluster, question.IsCandidate && cluster.Length == 0 && VotesFor(question.From, now));

    /// <summary>Takes an answer into account.</summary>
    public void Hear(JoinAnswer answer)
    {
        if (answer.From != _self && _nodes.Contains(answer.From))
            _answers[answer.From] = answer;
    }

    /// <summary>Notes the members of this node's cluster, each by the id that the cluster has while that member is the oldest.</summary>
    public void See(IEnumerable<string> members, TimeSpan now)
    {
        foreach (var member in members)
            (_seenAt[member], _memberSince) = (now, _memberSince ?? now);
        foreach (var (member, at) in _seenAt)
        {
            if (now - at > Patience)
                _seenAt.Remove(member);
        }
    }

    /// <summary>The next step of this node.</summary>
    /// <param name="cluster">The cluster that it is in; empty for none.</param>
    /// <param name="now">The time.</param>
    public JoinStep Next(string cluster, TimeSpan now)
    {
        var answers = _answers.Values.Where(answer => now - answer.Asked <= AnswerCounts).ToList();
        if (cluster.Length > 0)
            return IsOutnumbered(cluster, answers, now) ? JoinStep.Leave : JoinStep.Wait;
        var hasMajority = answers.Count(answer => answer.IsVote) + 1 >= Majority;
        _majoritySince = hasMajority ? _majoritySince ?? now : null;
        if (_hasFounded || _vote.Candidate != _self || _vote.Until <= now || answers.Exists(answer => answer.Cluster.Length > 0))
            return JoinStep.Wait;
        var isAlone = _isNew && _place == 0 && now - _start >= _silence;
        var hasHeardEnough = _isNew || answers.Count + 1 == _nodes.Count || now - _majoritySince >= LateAnswers;
        _hasFounded = isAlone || (hasMajority && hasHeardEnough);
        return _hasFounded ? JoinStep.Found : JoinStep.Wait;
    }

    private bool IsOutnumbered(string cluster, List<JoinAnswer> answers, TimeSpan now)
    {
        var other = answers.Where(answer => answer.Cluster.Length > 0 && answer.Cluster != cluster)
            .GroupBy(answer => answer.Cluster).FirstOrDefault(nodes => nodes.Count() >= Majority)?.Key;
        _outnumberedSince = other is null ? null : _outnumberedSince ?? now;

        // Late gossip explains only an oldest member that this node has known too, or that has left just before its join.
        var hasSeenAll = _hasFounded || now - _memberSince >= Patience;
        var isForeign = other is not null && hasSeenAll && !_seenAt.ContainsKey(other);
        return isForeign || now - _outnumberedSince >= Patience;
    }

    /// <summary>
    /// Votes for <paramref name="candidate"/>, unless this node has voted for another one. A candidate that has founded nothing gives way to a node before it
    /// in the list.
    /// </summary>
    private bool VotesFor(NodeId candidate, TimeSpan now)
    {
        var isFree = _vote.Until <= now || _vote.Candidate == candidate || (_vote.Candidate == _self && Place(candidate) < _place);
        if (_hasFounded || !isFree)
            return false;
        _vote = (candidate, now + VoteLasts);
        return true;
    }

    private int Place(NodeId node) => _nodes.TakeWhile(other => other != node).Count();
}
