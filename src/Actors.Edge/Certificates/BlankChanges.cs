using Actors.Edge.Control;
using Actors.Edge.Following;

namespace Actors.Edge.Certificates;

/// <summary>An edge's folder from before certificates has only the revisions of their changes. It passes such blanks on.</summary>
internal static class BlankChanges
{
    public static bool HasBlanks(this EdgeState state) => state.Changes.Any(IsBlank);

    /// <summary>The changes of a whole state. If it has blanks, the known certificates stay.</summary>
    public static IReadOnlyList<Change> KeepingCertificates(this News whole, EdgeState known) =>
        whole.Changes.Any(IsBlank) && whole.History == known.History
            ? Latest(whole.Changes.Concat(known.Changes.Where(change => change.Certificate is not null)))
            : whole.Changes;

    /// <param name="whole">From the control group. Its later changes reach the edge as news.</param>
    public static EdgeState FilledFrom(this EdgeState state, News whole)
    {
        var missed = whole.Changes.Where(change => change.Certificate is not null && change.Revision <= state.Revision);
        return whole.History == state.History && whole.Through >= state.Revision
            ? state with { Changes = Latest(state.Changes.Where(change => !IsBlank(change)).Concat(missed)) }
            : state;
    }

    private static bool IsBlank(Change change) => change is { Distribution: null, Key: null, Invalidation: null, Certificate: null };

    private static Change[] Latest(IEnumerable<Change> changes) =>
        [.. changes.OrderByDescending(change => change.Revision).DistinctBy(change => change.Subject()).Reverse()];
}
