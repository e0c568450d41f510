using Actors.Edge.Certificates;
using Actors.Edge.Control;

namespace Actors.Edge.Following;

/// <summary>An edge's copy of the control group's state. The edge keeps it on disk.</summary>
/// <param name="History">See <see cref="News.History"/>.</param>
/// <param name="Floor">The edge has all invalidations after this revision, and can pass them on.</param>
/// <param name="Changes">The latest change of each subject, in order.</param>
/// <param name="LastGood">The settings in use for each distribution with newer settings that the edge cannot load.</param>
internal sealed record EdgeState(long History, long Revision, long Floor, IReadOnlyList<Change> Changes, IReadOnlyDictionary<string, Edition> LastGood)
{
    private const int InvalidationsKept = 100;

    public static EdgeState Empty { get; } = new(0, 0, 0, [], new Dictionary<string, Edition>());

    /// <summary>The news lead further, and leave no gap. Or the control group itself has another history, even one with lower revisions.</summary>
    public bool Accepts(News news) =>
        (news.Through > Revision && (news.After == 0 || (news.History == History && news.After <= Revision))) || (news is { IsLatest: true, After: 0, Through: > 0 } && news.History != History);

    public EdgeState With(News news)
    {
        if (news.After == 0)
            return new EdgeState(news.History, news.Through, news.Through, news.KeepingCertificates(this), LastGood);
        var added = news.Changes.Where(change => change.Revision > Revision).ToList();
        List<Change> changes = [.. Changes.ExceptBy(added.Select(change => change.Subject()), change => change.Subject()), .. added];
        var floor = changes.Where(change => change.Invalidation is not null).SkipLast(InvalidationsKept).LastOrDefault()?.Revision ?? Floor;
        return this with { Revision = news.Through, Floor = floor, Changes = changes.FindAll(change => change.Invalidation is null || change.Revision > floor) };
    }

    /// <summary>The news for an edge that is behind.</summary>
    public News NewsAfter(long after) => after >= Floor
        ? new News(after, Revision, [.. Changes.Where(change => change.Revision > after)]) { History = History }
        : new News(0, Revision, [.. Changes.Where(change => change.Invalidation is null)]) { History = History };
}
