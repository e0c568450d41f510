using System.Collections.Concurrent;

namespace Actors.Museum;

/// <summary>Finds a seed for each mistake that fails with the mistake and passes without it.</summary>
/// <param name="recorded">The seeds that found the mistakes before, by name.</param>
/// <param name="seeds">The last seed to try when the recorded one finds nothing.</param>
/// <param name="output">Gets a line for each mistake.</param>
internal sealed class Search(IReadOnlyDictionary<string, long> recorded, long seeds, TextWriter output)
{
    private readonly ConcurrentDictionary<(string Protocol, string? Scenario, long Seed), Finding> _withoutMistakes = [];

    /// <summary>Shares the mistakes among the runners. Returns the findings in the order of <paramref name="exhibits"/>.</summary>
    public async Task<List<(Exhibit Exhibit, Finding Finding)>> RunAsync(
        List<Exhibit> exhibits, IEnumerable<Func<Job, Task<Finding>>> runners)
    {
        var waiting = new ConcurrentQueue<Exhibit>(exhibits);
        var findings = new ConcurrentDictionary<string, Finding>();
        await Task.WhenAll(runners.Select(async run =>
        {
            while (waiting.TryDequeue(out var exhibit))
                output.WriteLine(Catalogue.Row(exhibit, findings[exhibit.Name] = await CheckAsync(exhibit, run)));
        }));
        return exhibits.ConvertAll(exhibit => (exhibit, findings[exhibit.Name]));
    }

    private async Task<Finding> CheckAsync(Exhibit exhibit, Func<Job, Task<Finding>> run)
    {
        var finding = await FindAsync(exhibit, run);
        if (!finding.IsCaught)
            return finding;
        var key = (exhibit.Protocol, exhibit.Scenario, finding.Seed);
        if (!_withoutMistakes.TryGetValue(key, out var plain))
            _withoutMistakes[key] = plain = await run(new Job(null, exhibit.Protocol, finding.Seed, finding.Seed, exhibit.Scenario));
        return (plain.Property ?? plain.Problem) is { } broken
            ? finding with { Problem = $"fails without the mistake too: {broken}" }
            : finding;
    }

    private async Task<Finding> FindAsync(Exhibit exhibit, Func<Job, Task<Finding>> run)
    {
        if (recorded.TryGetValue(exhibit.Name, out var seed))
        {
            if (await run(new Job(exhibit.Name, exhibit.Protocol, seed, seed, exhibit.Scenario)) is { IsCaught: true } again)
                return again;
            output.WriteLine($"{exhibit.Name}: the recorded seed {seed} no longer finds it; searching the seeds 1 to {seeds}");
        }

        return await run(new Job(exhibit.Name, exhibit.Protocol, 1, seeds, exhibit.Scenario));
    }
}
