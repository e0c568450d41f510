using Actors.Membership;

namespace Actors.Replication.PrimaryBackup;

/// <summary>Why a replica refuses a vote or a pre-vote.</summary>
internal enum VoteRefusal { LogIsClosed, HasNoView, NotMember, OldEpoch, ShorterLog, IsPrimary, HearsPrimary, HasVoted, LeaseRuns }

/// <summary>Limits the log lines about vote requests, because a partitioned node repeats its pre-vote for ever.</summary>
internal sealed class ElectionLog
{
    /// <summary>A starting node often asks once or twice before it hears its primary.</summary>
    private const int PreVotesOfTrouble = 3;

    /// <summary>Each group begins with this election.</summary>
    private const long FirstElection = 2;

    private readonly Dictionary<(NodeId Candidate, bool IsPreVote, VoteRefusal? Refusal), (Epoch Epoch, long Count)> _seen = [];

    /// <summary>True once for each candidate, epoch and reason.</summary>
    /// <param name="request">The request.</param>
    /// <param name="refusal">Null for this replica's own request.</param>
    public bool IsNews(RequestVote request, VoteRefusal? refusal)
    {
        var key = (request.From.Node, request.Pre, refusal);
        var last = _seen.GetValueOrDefault(key);
        var count = last.Epoch == request.Epoch ? last.Count + 1 : 1;
        _seen[key] = (request.Epoch, count);
        return request.Epoch.Value > FirstElection && count == (request.Pre ? PreVotesOfTrouble : 1);
    }
}
