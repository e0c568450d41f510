namespace Actors.Swarms;

/// <summary>Events in a replicated group for which the swarm's faults can wait: see <see cref="FaultMoment.Name"/>.</summary>
internal static class GroupMoment
{
    /// <summary>A member votes.</summary>
    public const string Vote = "vote";

    /// <summary>A primary proposes a view with other members.</summary>
    public const string Proposal = "proposal";

    /// <summary>A primary proposes a view with a new learner.</summary>
    public const string TakingIn = "proposal of a learner";

    /// <summary>A member reports a view with a new tail that not all members have joined yet.</summary>
    public const string Promotion = "promotion of a learner";

    /// <summary>A replica of a directed group hands its promise of an epoch to its disk.</summary>
    public const string Promise = "promise";

    /// <summary>A member tells the directory that it has joined a view.</summary>
    public const string Join = "join";

    /// <summary>A replica of a directed group removes entries from the end of its log.</summary>
    public const string Truncation = "truncation";

    /// <summary>A view is active, so its tail may serve.</summary>
    public const string Tail = "new view of a tail";

    /// <summary>A command is refused because there are too few members.</summary>
    public const string Refusal = "refusal";

    /// <summary>The primary sends a message to a backup, or the target of faults in a chain sends one to its neighbour.</summary>
    public const string Message = "message";

    /// <summary>A replica sends a change entry.</summary>
    public const string Closing = "change entry";

    /// <summary>The directory activates a change of mode. The node is the leader, which does not know that yet.</summary>
    public const string Activation = "change of mode";

    /// <summary>A primary answers a command.</summary>
    public const string Answer = "answer";
}
