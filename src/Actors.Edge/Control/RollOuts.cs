using Actors.Edge.Peers;
using Actors.Edge.Settings;

namespace Actors.Edge.Control;

/// <summary>Watches staged settings at their first edges. Then gives them to all edges, or withdraws them.</summary>
/// <remarks>Each member of the control group does this. The first decision counts.</remarks>
internal sealed class RollOuts(ControlClient control, Roster roster, EdgeWatch edges, NetworkSettings network, TimeProvider time)
{
    private const int FewErrors = 3;
    private const double Rise = 0.05;

    private Dictionary<long, long> _servedSince = [];       // revision → timestamp

    public async Task LookAsync()
    {
        var servedSince = new Dictionary<long, long>();
        foreach (var id in await control.StagedAsync())
        {
            var change = await control.FindAsync(id);
            if (change.Distribution!.Staged is null)
                continue;
            if (await HaveLeftAsync(change.Distribution.FirstEdges))
            {
                await control.EndStageAsync(change, $"{string.Join(", ", change.Distribution.FirstEdges)} left while they tried them");
                continue;
            }

            var reports = edges.Live.Select(edge => edge.Report!).Where(report => report.Revision >= change.Revision).ToLookup(report => change.Distribution.FirstEdges.Contains(report.Name));
            if (!reports[true].Any())
                continue;
            var since = servedSince[change.Revision] = _servedSince.GetValueOrDefault(change.Revision, time.GetTimestamp());
            var objection = Objection(id, [.. reports[true]], [.. reports[false]]);
            if (objection is not null || time.GetElapsedTime(since) >= network.StageTime)
                await control.EndStageAsync(change, objection);
        }

        _servedSince = servedSince;
    }

    /// <summary>This node may only not have heard of new edges yet, so it asks the root.</summary>
    private async Task<bool> HaveLeftAsync(IReadOnlyList<string> first)
    {
        return AreAbsent() && await roster.CatchUpAsync() && AreAbsent();

        bool AreAbsent() => !edges.All.Any(edge => first.Contains(edge.Name));
    }

    private static string? Objection(string id, EdgeReport[] first, EdgeReport[] others)
    {
        if (Array.Find(first, report => report.Refusals.ContainsKey(id)) is { } refusing)
            return $"{refusing.Name} cannot load the settings: {refusing.Refusals[id]}";
        var (tried, usual) = (Sum(first), Sum(others));
        return tried.Errors >= FewErrors && Share(tried) > Share(usual) + Rise
            ? $"{tried.Errors} of {tried.Requests} requests failed at {string.Join(", ", first.Select(report => report.Name))}, and {usual.Errors} of {usual.Requests} at the other edges"
            : null;

        Trial Sum(EdgeReport[] reports)
        {
            var trials = reports.Select(report => report.Trials.GetValueOrDefault(id)).ToList();
            return new Trial(trials.Sum(trial => trial.Requests), trials.Sum(trial => trial.Errors));
        }

        static double Share(Trial trial) => trial.Errors / (double)Math.Max(1, trial.Requests);
    }
}
