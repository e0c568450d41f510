namespace Actors.Simulator;

/// <summary>Explains why a seed does not repeat.</summary>
internal static class SeedDivergence
{
    private const string AnyCause =
        "The run depends on static state, perhaps of a library, or on native code: move that into a service, which the test can replace.";

    /// <summary>Compares the seed's first run in a new process with its second one, and with one in a used process.</summary>
    public static async Task<string> ExplainAsync(SeedJob job)
    {
        var inspected = job with { IsInspected = true, IsTraced = true };
        var used = await ChildProcess.RunAsync(inspected);
        var runs = await ChildProcess.RunInOneAsync([inspected, inspected], needsNewProcess: true);
        runs.Add(used);

        var traces = runs.Select(run => run.Trace).OfType<StepTrace>().ToList();
        var place = traces.Skip(1).Select(other => traces[0].FirstDifferenceFrom(other)).FirstOrDefault(found => found is not null);
        var changed = runs.SelectMany(run => run.ChangedStatics).Distinct().ToList();
        var cause = changed.Count > 0
            ? $"All nodes and seeds share the static {string.Join(", ", changed)}: move that state into a service."
            : AnyCause;
        return place is null ? cause : $"{place}{Environment.NewLine}{cause}";
    }
}
