namespace Actors.Backups;

/// <summary>Names a point, with the random id of its cut. The signature of a manifest so covers what it builds on.</summary>
internal sealed record PointLink(string Id, UInt128 Cut);

/// <summary>The place of an increment in its chain.</summary>
/// <param name="Base">The id of the full backup with which the chain begins.</param>
/// <param name="Parent">The increment has the changes since this point.</param>
/// <param name="Previous">The id of the point before it. A restore learns from it that a manifest is missing.</param>
/// <param name="Depth">The number of increments that a restore of it merges.</param>
internal sealed record IncrementLink(string Base, PointLink Parent, string Previous, int Depth)
{
    /// <summary>The parent of the next roll-up; null when that is this point.</summary>
    public PointLink? Anchor { get; init; }

    /// <summary>The ids of the chain's points after which a group or keyspace was gone. A search for it reads only these.</summary>
    public IReadOnlyList<string> BeforeDeletions { get; init; } = [];

    /// <summary>The number of increments after the anchor, with this one.</summary>
    public int SinceAnchor { get; init; }
}
