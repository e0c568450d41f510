using Actors.Edge.Peers;
using Actors.Edge.Settings;

namespace Actors.Edge.Control;

/// <param name="HoldsFrom">From then on the change holds at the edge anyway. Null when that is unknown.</param>
/// <param name="Answers">The edge has answered with an earlier revision.</param>
internal sealed record MissingEdge(string Name, DateTimeOffset? HoldsFrom, bool Answers = false)
{
    /// <summary>Stands for the edges that may have joined, when the root of the cluster does not answer.</summary>
    public static MissingEdge Unknown { get; } = new("*", null);
}

/// <summary>The edges that have confirmed a change, and the others.</summary>
/// <param name="Milliseconds">From the answer of the control group to the last confirmation.</param>
/// <param name="Refusals">Why edges cannot load the changed distribution, by edge.</param>
internal sealed record Confirmation(IReadOnlyList<string> Confirmed, IReadOnlyList<MissingEdge> Missing, double Milliseconds, IReadOnlyDictionary<string, string> Refusals)
{
    /// <summary>Asks each edge, and waits until it has the change or its time is up.</summary>
    /// <param name="change">Committed already.</param>
    /// <param name="invalidated">The distribution of an invalidation, as it was at the commit or later.</param>
    public static async Task<Confirmation> CollectAsync(Change change, Func<Task<DistributionRecord?>> invalidated, NetworkNode node)
    {
        var (edges, network, time) = (node.Edges, node.Settings, node.Time);
        var (began, now) = (time.GetTimestamp(), time.GetUtcNow());

        // The known edges are asked while the root says whether there are more.
        var known = edges.All;
        var first = known.Select(AskAsync).ToList();
        var knowsAll = await node.Roster.CatchUpAsync();
        var answers = await Task.WhenAll([.. first, .. edges.All.Except(known).Select(AskAsync)]);
        var confirmed = answers.Where(answer => answer.Report?.Revision >= change.Revision && answer.Report.History <= change.Revision).ToList();

        // An edge that has left the roster meanwhile has dropped its settings before.
        var missing = answers.Except(confirmed).IntersectBy(edges.All.Select(edge => edge.Name), answer => answer.Edge.Name).ToList();
        var distribution = missing.Count > 0 ? await invalidated() : null;
        var id = change.Distribution?.Id ?? "";
        return new Confirmation(
            [.. confirmed.Select(answer => answer.Edge.Name)],
            [
                .. missing.Select(answer => new MissingEdge(answer.Edge.Name, HoldsFrom(answer.Edge.Report), answer.Report is not null)),
                .. knowsAll ? [] : new[] { MissingEdge.Unknown },
            ],
            confirmed.Select(answer => Math.Round(answer.Took.TotalMilliseconds, 1)).DefaultIfEmpty().Max(),
            confirmed.Where(answer => answer.Report!.Refusals.ContainsKey(id)).ToDictionary(answer => answer.Edge.Name, answer => answer.Report!.Refusals[id]));

        async Task<(WatchedEdge Edge, EdgeReport? Report, TimeSpan Took)> AskAsync(WatchedEdge edge) =>
            (edge, await edges.AskAsync(edge, change.Revision), time.GetElapsedTime(began));

        DateTimeOffset? HoldsFrom(EdgeReport? last) => Asks(last, distribution) ? now + BoundOf(last, network) : null;
    }

    /// <summary>The edge's own <c>edge-lease</c> counts, which may differ from this node's.</summary>
    /// <remarks>An edge that has never answered may have the longest one.</remarks>
    private static TimeSpan BoundOf(EdgeReport? last, NetworkSettings network) =>
        last is null ? (network with { Lease = SettingsDocument.LongestTime }).Bound : last.Bound ?? network.Bound;

    /// <summary>An edge that was cut off before the distribution got <c>when-cut-off = ask</c> still serves its copies.</summary>
    private static bool Asks(EdgeReport? last, DistributionRecord? distribution) =>
        distribution?.AsksSince is { } since && (since == 0 || (last?.Revision >= since && !last.Refusals.ContainsKey(distribution.Id)));
}
