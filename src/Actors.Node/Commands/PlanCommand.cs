using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors plan</c>: compares what the protocols cost and which failures they survive, and recommends one.</summary>
internal static class PlanCommand
{
    public static Command Create(Terminal terminal)
    {
        var replicas = NumberOption.Create("--replicas", "How many replicas", otherwise: 3, min: 2, max: 32);
        var rtt = new Option<string>("--rtt") { Description = "The round trip between two machines, such as 10ms or 0.2ms", HelpName = "TIME", DefaultValueFactory = _ => "1ms" };
        rtt.Validators.Add(given =>
        {
            if (Milliseconds(given.GetValueOrDefault<string>()) is null)
                given.AddError($"--rtt '{given.GetValueOrDefault<string>()}' is not a time: write a number above 0 with the unit ms, such as 10ms.");
        });
        var writes = NumberOption.Create<double>("--write-ratio", "The share of operations that write; the others are linearizable reads", otherwise: 0.5, min: 0.0, max: 1.0, helpName: "RATE");
        var watch = new Option<bool>("--watch") { Description = "Measures the load and the round trips of a running group, and compares the protocols for it every two seconds" };
        var count = NumberOption.Create("--count", "With --watch: ends after this many comparisons [default: never]", otherwise: null, min: 1, max: long.MaxValue);
        var link = NumberOption.Create("--link", "With --watch: how fast a machine sends, in Mbit/s", otherwise: 1000, min: 1, max: 1_000_000, helpName: "MBITS");
        return ClientCommand.Create(terminal, "plan", "Compares the protocols for a number of replicas and a network, and recommends one", [replicas, rtt, writes, watch, count, link], async context =>
        {
            var (parsed, watches) = (context.Parsed, context.Parsed.GetValue(watch));
            Option[] assumed = [replicas, rtt, writes];
            if (parsed.CommandResult.Command.Options.FirstOrDefault(option => option != watch && assumed.Contains(option) == watches && parsed.GetResult(option) is { Implicit: false }) is { } misplaced)
                throw new CommandException(ExitCode.Usage, watches ? $"{misplaced.Name} cannot be given with --watch, which measures it" : $"{misplaced.Name} needs --watch");
            if (watches)
                await WatchAsync(context, parsed.GetValue(count) ?? long.MaxValue, parsed.GetValue(link)!.Value);
            else
                await terminal.Text.WriteAsync(Text(parsed.GetValue(replicas)!.Value, Milliseconds(parsed.GetValue(rtt))!.Value / 2, parsed.GetValue(writes)!.Value));
            return ExitCode.Ok;
        });
    }

    private static async Task WatchAsync(ClientContext context, long count, int megabits)
    {
        var before = (await context.ReadAsync($"{context.Path}/load")).As<LoadDocument>();
        for (var clock = Stopwatch.StartNew(); count > 0 && !context.Terminal.Unread.IsCancellationRequested; count--)
        {
            await Task.Delay(TimeSpan.FromSeconds(2));
            var after = (await Task.WhenAll(context.Client.Nodes.Select(node => LoadAtAsync(context, node)))).OfType<LoadDocument>().ToList();
            if (after.Count == 0)
            {
                context.Terminal.Print($"{context.Group}: no leader answers; measuring again");
                continue;
            }

            context.Terminal.Print(new MeasuredPlan(before, after, clock.Elapsed.TotalSeconds, megabits).Lines(context.Group));
            (before, clock) = (after[0], Stopwatch.StartNew());
        }
    }

    /// <summary>The report of one node, with its own round trips. Null when it has none.</summary>
    private static async Task<LoadDocument?> LoadAtAsync(ClientContext context, Uri node)
    {
        using var client = context.Client.At(node);
        try
        {
            return (await (context with { Client = client }).ReadAsync($"{context.Path}/load")).As<LoadDocument>();
        }
        catch (CommandException)
        {
            return null;
        }
    }

    private static string Text(int replicas, double oneWay, double writes)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture);
        text.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{replicas} replicas, {2 * oneWay:0.###} ms round trip between two machines; time for disks and queues is not included"));
        foreach (var plan in ReplicationPlan.Both(replicas))
        {
            text.WriteLine();
            text.WriteLine(plan.Protocol);
            text.WriteLine($"  write            {Time(plan.WriteHops)}");
            text.WriteLine($"  read, barrier    {Time(plan.BarrierReadHops)}");
            text.WriteLine($"  read, lease      {Time(plan.LeaseReadHops)}");
            text.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  mean             {plan.Mean(oneWay, writes):0.###} ms with {writes:P0} writes and barrier reads"));
            text.WriteLine($"  load             messages for one write, without batching: {plan.Load}");
            text.WriteLine($"  bytes            {plan.Bytes}");
            text.WriteLine($"  survives         {plan.Survives}");
            text.WriteLine($"  locality         {plan.Locality}");
        }

        var (best, reason) = ReplicationPlan.Recommended(replicas, writes);
        text.WriteLine();
        text.WriteLine($"recommended: {best.Protocol}: {reason}");
        return text.ToString();

        string Time(int hops) => string.Create(CultureInfo.InvariantCulture, $"{hops * oneWay:0.###} ms ({hops}L)");
    }

    private static double? Milliseconds(string? text)
    {
        var number = text?.Trim() ?? "";
        if (!number.EndsWith("ms", StringComparison.Ordinal))
            return null;
        return double.TryParse(number[..^2], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var milliseconds) && milliseconds > 0 ? milliseconds : null;
    }
}
