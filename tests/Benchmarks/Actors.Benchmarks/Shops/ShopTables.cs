using Actors.Benchmarks.Load;

namespace Actors.Benchmarks.Shops;

/// <summary>The tables of <c>application</c>. A ratio is the median of the first system, divided by that of the row.</summary>
internal static class ShopTables
{
    public static void Print(IReadOnlyList<RoundResult> rounds)
    {
        if (rounds is [{ Launch: not null }, ..])
            PrintLaunches(rounds.ToLookup(round => round.System, round => round.Launch!));
        if (rounds is [{ Start: not null }, ..])
            PrintStart(rounds.ToLookup(round => round.System, round => round.Start!));
        var measured = rounds.SelectMany(round => round.Rates, (round, rate) => (round.System, rate));
        foreach (var rates in measured.GroupBy(each => each.rate.Name))
            PrintRates(rates.Key, rates.ToLookup(each => each.System, each => each.rate));
        if (rounds.Any(round => round.Relay is not null))
            PrintRelays(rounds.Where(round => round.Relay is not null).ToLookup(round => round.System, round => round.Relay!));
        if (rounds.Any(round => round.Growth is not null))
            PrintGrowth(rounds.Where(round => round.Growth is not null));
        if (rounds.Any(round => round.Chores.Count > 0))
            PrintChores(rounds);
        if (rounds is [{ IdlePercent: not null }, ..])
            PrintIdle(rounds.ToLookup(round => round.System, round => round.IdlePercent!.Value));
    }

    public static void Print(IReadOnlyList<Trial> trials)
    {
        string[] columns = ["part", "system", "times", "median, s", "worst, s", "lost writes", "not calm", "no result"];
        var series = trials.OrderBy(trial => trial.Part).GroupBy(trial => (trial.Part, trial.System)).ToList();
        var strikes = series.FindAll(each => each.Key.Part is not ShopPart.Restart);
        var restarts = series.FindAll(each => each.Key.Part is ShopPart.Restart);
        if (strikes.Count > 0)
            Report.Table("Until each shard of the struck node answers a write", columns, strikes.Select(each => Row([.. each])));
        if (restarts.Count > 0)
        {
            Report.Table(
                "The longest confirmed write in a rolling restart", [.. columns, "worst in a stop, s", "failed writes"],
                restarts.Select(each => RestartRow([.. each])));
        }
    }

    private static void PrintRates(string name, ILookup<string, ShopRate> systems)
    {
        var first = systems.First();
        var ratio = $"{first.Key} ÷ this";
        Report.Table(
            $"HTTP {name}",
            ["system", "rounds", "per second", ratio, "p99, ms", "server CPU, µs", "client CPU, µs", "bytes", "other programs", "failed"],
            systems.Select(runs => new[]
            {
                runs.Key, $"{runs.Count()}", $"{Median(runs, run => run.PerSecond):n0}",
                Statistics.Ratio(first.Select(run => run.Result.PerSecond), runs.Select(run => run.Result.PerSecond)),
                $"{Median(runs, run => run.P99Ms):f1}",
                $"{Median(runs, run => run.ServerMicrosPerOperation):f0}", $"{Median(runs, run => run.ClientMicrosPerOperation):f0}",
                $"{Statistics.Median(runs.Select(run => run.AllocatedBytes)):n0}",
                $"{runs.Max(run => run.Result.OtherPercentOfMachine):f0} %", $"{runs.Sum(run => run.Result.Errors)}",
            }));

        static double Median(IEnumerable<ShopRate> runs, Func<DriveResult, double> value) =>
            Statistics.Median(runs.Select(run => value(run.Result)));
    }

    private static void PrintGrowth(IEnumerable<RoundResult> rounds) => Report.Table(
        "A page of 20 as its index grows",
        ["system", "entities", "among 10,000, ms", "many ÷ few", "open ones, ms", "after many have closed ÷ few", "entities built/s"],
        from round in rounds
        let growth = round.Growth!
        select new[]
        {
            round.System, $"{growth.Entities:n0}", $"{growth.Few:f2}", $"{growth.Many / growth.Few:f2}", $"{growth.FewOpen:f2}",
            $"{growth.ManyOpen / growth.FewOpen:f2}", $"{growth.BuiltPerSecond:n0}",
        });

    private static void PrintLaunches(ILookup<string, Launch> systems) => Report.Table(
        "Until three new nodes have each confirmed a write",
        ["system", "rounds", "s", $"{systems.First().Key} ÷ this", "processor, s", $"{systems.First().Key} ÷ this"],
        systems.Select(runs => new[]
        {
            runs.Key, $"{runs.Count()}", $"{Statistics.Median(runs.Select(run => run.Seconds)):f1}",
            Statistics.Ratio(systems.First().Select(run => run.Seconds), runs.Select(run => run.Seconds)),
            $"{Statistics.Median(runs.Select(run => run.CpuSeconds)):f1}",
            Statistics.Ratio(systems.First().Select(run => run.CpuSeconds), runs.Select(run => run.CpuSeconds)),
        }));

    private static void PrintChores(IEnumerable<RoundResult> rounds) => Report.Table(
        "Single operations",
        ["what", "through", "system", "ms", "processor time of the nodes in all, ms"],
        from round in rounds
        from chore in round.Chores
        group chore by (chore.What, chore.Through, round.System) into same
        select new[]
        {
            same.Key.What, same.Key.Through, same.Key.System, $"{Statistics.Median(same.Select(chore => chore.Ms)):n1}",
            $"{Statistics.Median(same.Select(chore => chore.CpuMs)):n0}",
        });

    private static void PrintStart(ILookup<string, DriveResult[]> systems) => Report.Table(
        "HTTP writes after a start",
        ["system", "rounds", "writes/s in the 30th second", "after 90 s", "early ÷ warm"],
        systems.Select(runs => new[]
        {
            runs.Key, $"{runs.Count()}", $"{Statistics.Median(runs.Select(run => run[0].PerSecond)):n0}",
            $"{Statistics.Median(runs.Select(run => run[1].PerSecond)):n0}",
            $"{Statistics.Median(runs.Select(run => run[0].PerSecond / run[1].PerSecond)):f2}",
        }));

    private static void PrintRelays(ILookup<string, RelayResult> systems) => Report.Table(
        "Messages between entities",
        ["system", "rounds", "a writing Ask, ms", "a Send, ms", "Send ÷ Ask", "messages/s"],
        systems.Select(runs => new[]
        {
            runs.Key, $"{runs.Count()}", $"{Statistics.Median(runs.Select(run => 1000 / run.Asks)):f2}",
            $"{Statistics.Median(runs.Select(run => 1000 / run.Sends)):f2}",
            Statistics.Ratio(runs.Select(run => run.Asks), runs.Select(run => run.Sends)),
            $"{Statistics.Median(runs.Select(run => run.ManySends)):n0}",
        }));

    private static void PrintIdle(ILookup<string, double> systems) => Report.Table(
        "Processor time of all servers at rest",
        ["system", "rounds", "% of a core", $"{systems.First().Key} ÷ this"],
        systems.Select(runs => new[]
        {
            runs.Key, $"{runs.Count()}", $"{Statistics.Median(runs):f1}",
            $"{Statistics.Median(systems.First()) / Statistics.Median(runs):f2}",
        }));

    private static string[] Row(List<Trial> trials)
    {
        var seconds = trials.Select(trial => trial.Seconds).OfType<double>().ToList();
        return
        [
            trials[0].Part.Name(), trials[0].System, $"{seconds.Count}",
            seconds.Count == 0 ? "" : $"{Statistics.Median(seconds):f2}", $"{trials.Max(trial => trial.Seconds):f2}",
            $"{trials.Sum(trial => trial.Lost)}", $"{trials.Count(trial => !trial.WasCalm)}", $"{trials.Count - seconds.Count}",
        ];
    }

    private static string[] RestartRow(List<Trial> trials) =>
    [
        .. Row(trials), $"{trials.Max(trial => trial.Writes?.LongestInStop):f2}",
        $"{trials.Sum(trial => trial.Writes?.Failed)} of {trials.Sum(trial => trial.Writes?.Sent):n0}",
    ];
}
