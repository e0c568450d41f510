namespace Actors.Replication;

internal enum AdmissionVerdict
{
    /// <summary>Append the request to the log.</summary>
    Order,

    /// <summary>Send the reply: a refusal, or the result of an earlier copy.</summary>
    Answer,

    /// <summary>Send the refusal when a round has confirmed this leader, because a newer one may have applied the token.</summary>
    AnswerAfterRound,

    /// <summary>The request waits in a queue, and is decided again later.</summary>
    Defer,

    /// <summary>The reply to an earlier copy will come, or the client asks again.</summary>
    Drop,
}

/// <summary>What the leader does with one write request.</summary>
/// <param name="WallTime">For the entry; 0 when it needs none.</param>
internal readonly record struct AdmissionDecision(AdmissionVerdict Verdict, Reply Reply = default, long WallTime = 0)
{
    /// <summary>Given when the request is ordered although the group refuses data.</summary>
    public GrowthLimit? Limit { get; init; }
}
