using Actors.Edge.Peers;
using Actors.Edge.Settings;

namespace Actors.Edge.Control;

/// <param name="HoldsFrom">From then on the change holds at the edge anyway. Null when that is unknown.</param>
/// <param name="Answers">The edge has answered with an earlier revision.</param>
internal sealed record MissingEdge(string Name, DateTimeOffset? HoldsFrom, bool Answers = false);

/// <summary>The edges that have confirmed a change, and the others.</summary>
/// <param name="Milliseconds">From the answer of the control group to the last confirmation.</param>
/// <param name="Refusals">Why edges cannot load the changed distribution, by edge.</param>
internal sealed record Confirmation(IReadOnlyList<string> Confirmed, IReadOnlyList<MissingEdge> Missing, double Milliseconds, IReadOnlyDictionary<string, string> Refusals)
{
    /// <summary>Asks each edge, and waits until it has the change or its time is up.</summary>
    /// <param name="change">Committed already.</param>
    /// <param name="invalidated">The distribution of an invalidation, as it was at the commit or later.</param>
    public static async Task<Confirmation> CollectAsync(Change change, Func<Task<DistributionRecord?>> invalidated, EdgeWatch edges, NetworkSettings network, TimeProvider time)
    {
        var (began, now) = (time.GetTimestamp(), time.GetUtcNow());
        var answers = await Task.WhenAll(edges.All.Select(async edge =>
            (Edge: edge, Report: await edges.AskAsync(edge, change.Revision), Took: time.GetElapsedTime(began))));
        var confirmed = answers.Where(answer => answer.Report?.Revision >= change.Revision && answer.Report.History <= change.Revision).ToList();
        var distribution = confirmed.Count < answers.Length ? await invalidated() : null;
        var id = change.Distribution?.Id ?? "";
        return new Confirmation(
            [.. confirmed.Select(answer => answer.Edge.Name)],
            [.. answers.Except(confirmed).Select(answer => new MissingEdge(answer.Edge.Name, Asks(answer.Edge.Report, distribution) ? now + BoundOf(answer.Edge.Report, network) : null, answer.Report is not null))],
            confirmed.Select(answer => Math.Round(answer.Took.TotalMilliseconds, 1)).DefaultIfEmpty().Max(),
            confirmed.Where(answer => answer.Report!.Refusals.ContainsKey(id)).ToDictionary(answer => answer.Edge.Name, answer => answer.Report!.Refusals[id]));
    }

    /// <summary>The edge's own <c>edge-lease</c> counts, which may differ from this node's.</summary>
    /// <remarks>An edge that has never answered may have the longest one.</remarks>
    private static TimeSpan BoundOf(EdgeReport? last, NetworkSettings network) =>
        last is null ? (network with { Lease = SettingsDocument.LongestTime }).Bound : last.Bound ?? network.Bound;

    /// <summary>An edge that was cut off before the distribution got <c>when-cut-off = ask</c> still serves its copies.</summary>
    private static bool Asks(EdgeReport? last, DistributionRecord? distribution) =>
        distribution?.AsksSince is { } since && (since == 0 || (last?.Revision >= since && !last.Refusals.ContainsKey(distribution.Id)));
}
