using Actors.Membership;

namespace Actors.Swarms;

/// <summary>Values that are the same in every run of a swarm, instead of chosen by each seed.</summary>
internal sealed record SwarmOptions
{
    /// <summary>The largest group that a seed chooses.</summary>
    public const int MaxNodes = 7;

    private readonly int? _nodes;
    private readonly int _down;
    private readonly double? _loss, _duplicate;

    /// <summary>The protocol of the group; primary-backup by default.</summary>
    public Actors.Replication.Protocol Protocol { get; init; }

    /// <summary>Decides on the views of a primary-backup group. Null (default): each seed chooses. With the directory, the group commits by all members.</summary>
    public Actors.Replication.ViewAuthority? Authority { get; init; }

    /// <summary>True for a group in memory that commits by one member. Only primary-backup can do this. False by default.</summary>
    public bool IsLossy { get; init; }

    /// <summary>The number of members, from 1 to 7. Null (default): each seed chooses.</summary>
    public int? Nodes
    {
        get => _nodes;
        init => _nodes = value is null or (>= 1 and <= MaxNodes) ? value : throw new ArgumentOutOfRangeException(nameof(Nodes), $"Nodes is {value}; it must be 1 to {MaxNodes}");
    }

    /// <summary>
    /// The number of members that stay down when all other faults end: from 0 (default) to the largest minority of <see cref="Nodes"/>. The other members must
    /// continue without them.
    /// </summary>
    public int Down
    {
        get => _down;
        init => _down = value >= 0 ? value : throw new ArgumentOutOfRangeException(nameof(Down), $"Down is {value}; it must be at least 0");
    }

    /// <summary>The share of messages that are lost, from 0 to 1. Null (default): each seed chooses.</summary>
    public double? Loss { get => _loss; init => _loss = value is { } rate ? Rate.Checked(rate, nameof(Loss)) : null; }

    /// <summary>The share of messages that arrive twice, from 0 to 1. Null (default): each seed chooses.</summary>
    public double? Duplicate { get => _duplicate; init => _duplicate = value is { } rate ? Rate.Checked(rate, nameof(Duplicate)) : null; }

    /// <summary>True for a chain with <c>reads = any</c>.</summary>
    internal bool ReadsAnywhere { get; init; }

    /// <summary>How many of <paramref name="nodes"/> may stay down. With more, no majority would be left.</summary>
    public static int MostDown(int nodes) => nodes - Quorum.Majority(nodes);

    /// <exception cref="ArgumentException"><see cref="Down"/> is not a minority of <see cref="Nodes"/>.</exception>
    internal void Check()
    {
        var most = Nodes is { } nodes ? MostDown(nodes) : 0;
        if (Down > most)
            throw new ArgumentException($"Down is {Down}; it must be 0 to {most}, a minority of {(Nodes is null ? "Nodes, which is not set" : $"the {Nodes} nodes")}");
    }

    internal FaultPlan Change(FaultPlan plan) => plan with
    {
        Link = plan.Link with { Loss = Loss ?? plan.Link.Loss, Duplicate = Duplicate ?? plan.Link.Duplicate },
    };
}
