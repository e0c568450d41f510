using Actors.Membership;
using Actors.Timing;

namespace Actors.Replication.PrimaryBackup;

/// <summary>The votes that a candidate has. A vote counts for the data folder that keeps the promise, under any member id.</summary>
internal sealed class Candidacy
{
    private readonly HashSet<(NodeId, Incarnation)> _votes = [];
    private readonly HashSet<(NodeId, Incarnation)> _reached = [];
    private int _votesCast;     // since the group last had a primary
    private bool _gaveWay;      // in the question before this one

    /// <summary>True while the candidate only asks whether it would be elected.</summary>
    public bool IsPreVote { get; private set; }

    /// <summary>True when this pre-vote starts no election, because a rival goes first.</summary>
    public bool GivesWay { get; private set; }

    public TimeSpan Since { get; private set; }

    /// <summary>The silence of the primary after which the candidate asks for votes. It is random, so that two members do not ask at the same time.</summary>
    public TimeSpan ElectAfter { get; private set; }

    /// <summary>The wait after a vote. One split vote is chance, but more failures suggest that voters are slow.</summary>
    public TimeSpan VoteTimeout(TimeSpan first) => new Backoff(first, 16 * first).PauseAfter(_votesCast - 2);

    public void OnVoteCast() => _votesCast++;

    public void OnPrimaryFound() => _votesCast = 0;

    public void Begin(TimeSpan now, TimeSpan electAfter)
    {
        (Since, ElectAfter, GivesWay) = (now, electAfter, false);
        _reached.Clear();
    }

    /// <summary>Starts a new question. Earlier votes do not count.</summary>
    public void Ask(bool isPreVote)
    {
        (IsPreVote, _gaveWay, GivesWay) = (isPreVote, GivesWay, false);
        _votes.Clear();
    }

    /// <summary>Lets a rival go first, but not in two questions in a row: the rival may be unable to win.</summary>
    public bool TryGiveWay()
    {
        if (!IsPreVote || GivesWay || _gaveWay)
            return false;
        return GivesWay = true;
    }

    public void Add((NodeId, Incarnation) seat) => _votes.Add(seat);

    public bool Has((NodeId, Incarnation) seat) => _votes.Contains(seat);

    /// <summary>Notes that a member has answered, even if it refused its vote.</summary>
    public void Reached((NodeId, Incarnation) seat) => _reached.Add(seat);

    public bool HasReached((NodeId, Incarnation) seat) => _reached.Contains(seat);
}
