namespace Actors.Membership;

/// <summary>The identity of a data folder: 128 random bits, drawn when the folder is first used and stored in it.</summary>
/// <remarks>A wiped folder gets a new identity. So a machine that lost its promises is never mistaken for the one that made them.</remarks>
/// <param name="Value">0 is the identity of no folder.</param>
public readonly record struct Incarnation(UInt128 Value)
{
    /// <summary>Draws one from <paramref name="random"/>.</summary>
    public static Incarnation Draw(Random random)
    {
        ArgumentNullException.ThrowIfNull(random);
        return new Incarnation(new UInt128((ulong)random.NextInt64(1, long.MaxValue), (ulong)random.NextInt64()));
    }

    /// <inheritdoc/>
    public override string ToString() => Value.ToString("x32", System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>Identifies one membership of one data folder in one group. A removed member never returns with the same id.</summary>
/// <remarks>
/// The log itself gives the ids: <paramref name="Joined"/> is the position of the view entry that added the member. So two memberships never have the same id.
/// If a removed member could return with its old id, two primaries could both have a majority.
/// </remarks>
/// <param name="Node">The machine.</param>
/// <param name="Incarnation">The machine's data folder.</param>
/// <param name="Joined">The position of the view entry that added the member. <see cref="LogPosition.Zero"/> for the members of the first view.</param>
internal readonly record struct MemberId(NodeId Node, Incarnation Incarnation, LogPosition Joined) : IComparable<MemberId>
{
    /// <summary>True for the default value: no membership.</summary>
    public bool IsNone => Node.IsNone;

    /// <inheritdoc/>
    public int CompareTo(MemberId other)
    {
        var byNode = Node.CompareTo(other.Node);
        if (byNode != 0)
            return byNode;
        var byJoined = Joined.CompareTo(other.Joined);
        return byJoined != 0 ? byJoined : Incarnation.Value.CompareTo(other.Incarnation.Value);
    }

    /// <inheritdoc/>
    public override string ToString() => IsNone ? "none" : $"{Node}@{Joined}";
}
