using Actors.Replication;
using Actors.Storage;

namespace Actors.Benchmarks.Once;

/// <summary>What it costs to find a value that a command has changed and not stored. The level before that check has none.</summary>
internal static class ChangeTracking
{
    private const int WarmupRounds = 3;

    /// <summary>The orders have about 1 KB and 1 MB of JSON.</summary>
    private static readonly (int Lines, int Commands)[] Sizes = [(20, 3_000), (19_000, 20)];

    public static List<string[]> Measure(IStore store, RunningCalls calls, int rounds)
    {
        List<string[]> rows = [];
        foreach (var (lines, commands) in Sizes)
        {
            rows.Add(Compare(lines, commands, isImmutable: true));
            rows.Add(Compare(lines, commands, isImmutable: false));
        }

        return rows;

        string[] Compare(int lines, int commands, bool isImmutable)
        {
            var times = Enumerable.Range(0, WarmupRounds + rounds)
                .Select(_ => (Without: TimeAt(GroupLevel.KeptChanges - 1), With: TimeAt(GroupLevel.KeptChanges)))
                .ToList()[WarmupRounds..];
            var ratios = times.ConvertAll(round => round.With / round.Without);
            var without = Statistics.Median(times.Select(round => round.Without));
            return
            [
                $"µs to change {(isImmutable ? "an immutable" : "a mutable")} order of {lines:n0} lines",
                $"{without:n0} without the check, ratio {Statistics.Median(ratios):f2} ({ratios.Min():f2} to {ratios.Max():f2})",
            ];

            double TimeAt(int level)
            {
                var appliers = new ThreeAppliers(once: true, store, calls, level);
                appliers.Measure(commands: 1, lines, isImmutable);      // creates the orders
                return appliers.Measure(commands, lines, isImmutable);
            }
        }
    }
}
