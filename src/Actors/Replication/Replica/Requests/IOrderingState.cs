namespace Actors.Replication;

/// <summary>What <see cref="RequestAdmission"/> reads of the protocol.</summary>
internal interface IOrderingState
{
    /// <summary>True when the applied state shows whether a command was answered before.</summary>
    bool KnowsReplies { get; }

    /// <summary>False while this leader orders no commands.</summary>
    bool MayOrder { get; }

    /// <summary>The refusal while <see cref="MayOrder"/> is false. With an empty one, the client gets no answer, and asks again.</summary>
    string WhyNotOrdered { get; }

    /// <summary>True while a terms entry of this leader is not applied. It may raise the feature level.</summary>
    bool HasPendingTerms { get; }

    /// <summary>True in a new group that runs once, until its first terms. Meanwhile the leader only opens sessions.</summary>
    bool LacksTerms { get; }

    /// <summary>The timestamp that an entry would get now.</summary>
    long NextTimestamp { get; }
}
