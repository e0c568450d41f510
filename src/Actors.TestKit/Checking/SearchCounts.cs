namespace Actors.TestKit;

/// <summary>Counts the histories that were searched for a linearizable order.</summary>
/// <param name="Total">All searches.</param>
/// <param name="Undecided">Those that were given up for at least one key, so that they may hide a violation.</param>
internal readonly record struct SearchCounts(long Total, long Undecided)
{
    /// <summary>More than 1 % are undecided. A sweep with so many must fail.</summary>
    public bool HasTooManyUndecided => 100 * Undecided > Total;

    /// <summary>One line for a person.</summary>
    public override string ToString() => $"{Undecided} of {Total} searches undecided";

    internal SearchCounts Plus(SearchCounts other) => new(Total + other.Total, Undecided + other.Undecided);
}
