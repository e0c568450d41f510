using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Actors.Edge.Simulation;
using Actors.Swarms;
using Actors.TestKit;
using Spectre.Console;

namespace Actors.Node.Commands;

/// <summary><c>actors simulate</c>: runs many seeds of a protocol in the simulator, or repeats one seed.</summary>
internal static class SimulateCommand
{
    private static readonly string[] Protocols = [.. NetworkSwarm.WithOthers.Select(swarm => swarm.Protocol)];

    public static Command Create(Terminal terminal)
    {
        var protocol = new Option<string>("--protocol")
        {
            Description = $"The protocol to simulate: {string.Join(", ", Protocols)}",
            DefaultValueFactory = _ => Protocols[0],
        };
        protocol.Validators.Add(given =>
        {
            if (!Protocols.Contains(given.GetValueOrDefault<string>()))
                given.AddError($"--protocol '{given.GetValueOrDefault<string>()}' is unknown; known are: {string.Join(", ", Protocols)}.");
        });
        var seeds = SeedsOption("--seeds", "The first and the last seed, such as 1-10000", "FROM-TO", (1, 1000));
        var seed = SeedsOption("--seed", "Runs only this seed", "N", null);
        var random = NumberOption.Create<int>(
            "--random", "Runs this many seeds from a random one, and prints their range first", otherwise: null, min: 1, max: 100_000_000);
        var stop = new Option<bool>("--stop-at-first") { Description = "Starts no further seed after the first one that fails" };
        var limit = NumberOption.Create(
            "--time-limit", "The real time after which one seed fails", otherwise: 60, min: 1, max: 86_400, helpName: "SECONDS");
        var trace = new Option<bool>("--trace") { Description = "With --seed: writes every step to the file actors-SEED.trace" };
        var view = new Option<string?>("--view") { Description = "With --seed or --scene: writes a page that plays the run in a browser; of a scene also a picture, when FILE ends with .svg", HelpName = "FILE" };
        var scene = new Option<string?>("--scene") { Description = $"Plays a short case that explains a protocol: {string.Join(", ", Scene.All.Select(each => each.Name))}", HelpName = "NAME" };
        scene.Validators.Add(given =>
        {
            if (Scene.Find(given.GetValueOrDefault<string>()) is null)
                given.AddError($"--scene '{given.GetValueOrDefault<string>()}' is unknown; known are: {string.Join(", ", Scene.All.Select(each => each.Name))}.");
        });
        var json = new Option<bool>("--json") { Description = "Prints one JSON object" };
        var threads = NumberOption.Create("--parallel", "How many seeds to run at the same time", otherwise: Environment.ProcessorCount, min: 1, max: 64);
        var loss = RateOption("--loss", "The share of messages that are lost [default: each seed chooses]");
        var duplicate = RateOption("--duplicate", "The share of messages that arrive twice [default: each seed chooses]");
        var nodes = NumberOption.Create<int>("--nodes", "The number of members of the group [default: each seed chooses]", otherwise: null, min: 1, max: SwarmOptions.MaxNodes);
        var down = NumberOption.Create<int>("--down", "How many members fail and never come back: a minority of --nodes", otherwise: 0, min: 0, max: SwarmOptions.MaxNodes);
        var command = new Command("simulate", "Runs the real actors in virtual time with random faults, and checks every history")
        {
            protocol, seeds, seed, random, stop, limit, scene, trace, view, json, threads, loss, duplicate, nodes, down,
        };
        command.Validators.Add(given =>
        {
            if (given.GetResult(random) is not null
                && new Option[] { seed, seeds }.Any(other => given.GetResult(other) is { Implicit: false }))
                given.AddError("--random chooses the seeds, so leave out --seed and --seeds.");
            if (given.GetValue(trace) && given.GetValue(seed) is null)
                given.AddError("--trace needs --seed, because it writes the trace of one run.");
            if (given.GetValue(view) is not null && given.GetValue(seed) is null == given.GetValue(scene) is null)
                given.AddError("--view needs --seed or --scene, because it shows one run.");
            if (given.GetValue(scene) is not null && given.GetValue(view) is null)
                given.AddError("--scene needs --view, the file for the page or picture.");
            if (NetworkSwarm.Find(given.GetValue(protocol)!) is { HasMembers: false } && (given.GetValue(nodes) is not null || given.GetValue(down) > 0))
                given.AddError($"--nodes and --down do not apply: --protocol {given.GetValue(protocol)} chooses its nodes itself.");
            var stay = given.GetValue(down) ?? 0;
            if (stay == 0)
                return;
            if (given.GetValue(nodes) is not { } members)
                given.AddError("--down needs --nodes, because it must be a minority of the members.");
            else if (stay > SwarmOptions.MostDown(members))
                given.AddError($"--down must be from 0 to {SwarmOptions.MostDown(members)}, a minority of --nodes {members}: without a majority, the group could not work.");
        });
        command.SetAction(async (parsed, _) =>
        {
            if (parsed.GetValue(scene) is { } name)
            {
                await WriteAsync(parsed.GetValue(view)!, Scene.Find(name)!);
                return ExitCode.Ok;
            }

            var range = parsed.GetValue(seed) ?? parsed.GetValue(seeds)!.Value;
            if (parsed.GetValue(random) is { } count)
            {
                var first = Random.Shared.NextInt64(1_000_000, 1_000_000_000);
                range = (first, first + count - 1);
                await terminal.Error.WriteLineAsync($"--seeds {range.From}-{range.To}", CancellationToken.None);
            }

            var options = new SimulationOptions
            {
                TraceFile = parsed.GetValue(trace) ? $"actors-{range.From}.trace" : null,
                LogLevel = parsed.GetValue(trace) ? "INFO" : "WARNING",
            };
            var sweep = new SwarmSweep(range.From, range.To)
            {
                Swarm = NetworkSwarm.Find(parsed.GetValue(protocol)!)!,
                Threads = parsed.GetValue(threads)!.Value,
                Simulation = options,
                StopsAtFirst = parsed.GetValue(stop),
                TimeLimit = TimeSpan.FromSeconds(parsed.GetValue(limit)!.Value),
                Options = new SwarmOptions { Nodes = parsed.GetValue(nodes), Down = parsed.GetValue(down)!.Value, Loss = parsed.GetValue(loss), Duplicate = parsed.GetValue(duplicate) },
            };
            var work = sweep.RunAsync();
            if (terminal.IsInteractive && !parsed.GetValue(json))
            {
                await terminal.ShowBarAsync(
                    "simulating", sweep.Seeds, work, () => (sweep.Done, string.Create(CultureInfo.InvariantCulture, $"{sweep.Done:N0} seeds, {sweep.Violations.Count} violations")));
            }

            await work;
            if (parsed.GetValue(view) is { } page)
                await WriteViewAsync(sweep, page);
            await terminal.Text.WriteAsync(parsed.GetValue(json) ? Json(sweep) : Text(sweep, options.TraceFile), CancellationToken.None);
            foreach (var never in sweep.NeverSeen)
                await terminal.Error.WriteLineAsync($"these seeds test too little: it never happened that {never}", CancellationToken.None);
            if (sweep.Searches.HasTooManyUndecided)
            {
                await terminal.Error.WriteLineAsync(
                    $"these seeds test too little: {sweep.Searches}, and at most 1 % may be", CancellationToken.None);
            }

            var testsTooLittle = sweep.NeverSeen.Count > 0 || sweep.Searches.HasTooManyUndecided;
            return sweep.Violations.Count > 0 || testsTooLittle ? ExitCode.Negative : ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Runs the seed of <paramref name="sweep"/> again, with the smallest faults if it failed, and writes the page that shows this run.</summary>
    private static async Task WriteViewAsync(SwarmSweep sweep, string file)
    {
        var recording = new RunRecording();
        var run = sweep.RunOne(
            sweep.From, sweep.Violations is [var violation] ? sweep.Smaller(violation) : null, new SimulationOptions { Recording = recording });
        await WriteAsync(file, page => recording.WritePlayer(page, $"Seed {sweep.From} of {sweep.Swarm.Protocol}", run.Plan.ToString()));
    }

    private static Task WriteAsync(string file, Scene scene)
    {
        var recording = new RunRecording();
        scene.Play(recording);
        return WriteAsync(file, page =>
        {
            if (Path.GetExtension(file) == ".svg")
                recording.WritePicture(page, scene.Title);
            else
                recording.WritePlayer(page, scene.Title, "");
        });
    }

    private static async Task WriteAsync(string file, Action<TextWriter> write)
    {
        try
        {
            await using var page = new StreamWriter(file);
            write(page);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Usage, $"--view {file}: {e.Message}");
        }
    }

    private static Option<(long From, long To)?> SeedsOption(string name, string description, string helpName, (long, long)? otherwise) => new(name)
    {
        Description = description,
        HelpName = helpName,
        DefaultValueFactory = _ => otherwise,
        CustomParser = given =>
        {
            var parts = given.Tokens[0].Value.Split('-', 2);
            if (long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var from)
                && long.TryParse(parts[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var to)
                && from <= to && (helpName != "N" || parts.Length == 1))
                return (from, to);
            given.AddError(helpName == "N" ? $"{name} must be a number of at least 0." : $"{name} must be two numbers of at least 0, the first not above the second, such as 1-10000.");
            return null;
        },
    };

    private static Option<double?> RateOption(string name, string description) =>
        NumberOption.Create<double>(name, description, otherwise: null, min: 0.0, max: 1.0, helpName: "RATE");

    private static string Text(SwarmSweep sweep, string? traceFile)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture);
        foreach (var violation in sweep.Violations)
        {
            text.WriteLine(violation.Failure!.Message);
            text.WriteLine($"faults of seed {violation.Seed}:");
            text.WriteLine(violation.Plan);
            if (violation == sweep.Violations[0] && violation.Failure.Property != SwarmSweep.RunEnds)
                text.WriteLine($"a smaller plan that also fails:\n{sweep.Smaller(violation)}");
            text.WriteLine($"to repeat: actors simulate{(sweep.Swarm == Swarm.PrimaryBackup ? "" : $" --protocol {sweep.Swarm.Protocol}")} --seed {violation.Seed} --trace");
        }

        text.WriteLine($"seeds           {sweep.Done:N0} ({sweep.From} to {sweep.From + sweep.Done - 1})");
        text.WriteLine($"virtual time    {sweep.VirtualTime.TotalHours:N1} h");
        text.WriteLine($"steps           {sweep.Steps:N0}");
        text.WriteLine($"operations      {sweep.Operations:N0} checked");
        if (sweep.Searches.Total > 0)
            text.WriteLine($"linearizability {sweep.Searches}");
        text.WriteLine($"faults          {string.Join(", ", sweep.Faults.Select(f => $"{f.Key} {f.Value:N0}"))}");
        foreach (var (name, count) in sweep.Sometimes)
            text.WriteLine($"sometimes       {name}: {count:N0}");
        text.WriteLine($"violations      {sweep.Violations.Count}");
        text.WriteLine($"trace hash      {sweep.TraceHash:x16}");
        if (traceFile is not null)
            text.WriteLine($"trace           {traceFile}");
        return text.ToString();
    }

    private static string Json(SwarmSweep sweep) => JsonSerializer.Serialize(
        new
        {
            seeds = sweep.Done,
            virtualHours = Math.Round(sweep.VirtualTime.TotalHours, 3),
            steps = sweep.Steps,
            operations = sweep.Operations,
            faults = sweep.Faults.ToDictionary(f => f.Key.ToString(), f => f.Value),
            violations = sweep.Violations.Select(v => new { seed = v.Seed, property = v.Failure!.Property }),
            traceHash = sweep.TraceHash.ToString("x16", CultureInfo.InvariantCulture),
            searches = sweep.Searches.Total,
            undecided = sweep.Searches.Undecided,
        }) + "\n";
}
