using System.Text.Json;
using Actors.Benchmarks.Journals;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Shops;

internal enum ShopPart
{
    Launch,
    Start,
    Rates,
    Mixed,
    Many,
    Messages,
    Indexes,
    IndexGrowth,
    Transfers,
    Chores,
    Idle,
    KillYoung,
    KillOldest,
    Freeze,
    Cut,
    Restart,
}

/// <summary><c>application</c>: from HTTP to a sharded persistent cart and back.</summary>
internal static class ShopRun
{
    public sealed record Options(
        IReadOnlyList<ShopPart> Parts, int Rounds, int Seconds, int? Warmup, int Outstanding,
        int Strikes, int Restarts, int SettleSeconds, int Minutes, string Logs, bool Builds, int Entities);

    public static string Name(this ShopPart part) => JsonNamingPolicy.KebabCaseLower.ConvertName(part.ToString());

    public static async Task RunAsync(IReadOnlyList<ShopSystem> systems, Options options, Report report, CancellationToken cancellation)
    {
        if (!Environment.IsPrivilegedProcess)
            throw new BenchmarkException("application gives each node a network namespace, which only root may make: run as root");
        if (CloudProfile.IsOn && options.Parts.Contains(ShopPart.Cut))
            throw new BenchmarkException("the network of --cloud cannot be cut: name --parts without cut");
        foreach (var system in systems.DistinctBy(system => system.Project))
        {
            if (options.Builds)
                system.Build();
            else if (!File.Exists(system.Program))
                throw new BenchmarkException($"{system.Program} is missing: run without --no-build");
        }

        JournalRun.UseRuntimeOfNodes();
        Report.Progress($"the nodes log to {Directory.CreateDirectory(options.Logs).FullName}");
        using var relay = CloudProfile.IsOn ? CloudProfile.NewRelay() : null;
        using var network = Network.Create(Network.OfThisProcess, Site.Servers, relay);
        var failures = 0;
        var hasRounds = options.Parts.Any(part => part <= ShopPart.Idle);
        var turns = Enumerable.Range(0, options.Rounds).SelectMany(round => round % 2 == 0 ? systems : systems.Reverse());
        var rounds = await RunEachAsync<RoundResult>(ShopRound.Command, hasRounds ? turns : []);
        ShopTables.Print(rounds);
        var series = await RunEachAsync<TrialResults>(ShopFaults.Command, ShopFaults.Plan(options).Any() ? systems : []);
        var trials = series.SelectMany(each => each.Trials).ToList();
        ShopTables.Print(trials);

        report.Measured(NodeProgram.Version);
        foreach (var version in rounds.SelectMany(round => round.Versions).Concat(series.SelectMany(each => each.Versions)))
            report.Measured(version);
        report.Close(new { rounds, trials });
        failures += trials.Count(trial => trial.Seconds is null || trial.Lost > 0);
        if (failures > 0)
            throw new BenchmarkException($"{failures} of the measurements had no result or lost a confirmed write: see {options.Logs}");

        async Task<List<T>> RunEachAsync<T>(string command, IEnumerable<ShopSystem> each)
        {
            var results = new List<T>();
            foreach (var system in each)
            {
                try
                {
                    var order = new ShopOrder(system, options, network, report.DataFolder);
                    results.Add(await ChildProgram.RunAsync<ShopOrder, T>(Machine.HubOf(network), command, order, cancellation));
                }
                catch (BenchmarkException error)
                {
                    Report.Progress($"{system.Name}: NO RESULT: {error.Message}");
                    failures++;
                }
            }

            return results;
        }
    }
}
