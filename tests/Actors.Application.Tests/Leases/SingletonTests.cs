using System.Diagnostics;
using System.Globalization;
using Actors.Carts;
using Xunit.Abstractions;

namespace Actors.Application.Tests;

/// <summary>A singleton with the lease on three real processes, while their network is cut.</summary>
[Collection(nameof(RealProcesses))]
public sealed class SingletonTests(ITestOutputHelper output)
{
    private const string Times = """
        akka.cluster { seed-node-timeout = 1 s, down-removal-margin = 1 s, singleton.min-number-of-hand-over-retries = 100 }
        akka.coordination.lease.replicated { heartbeat-timeout = 6 s, heartbeat-interval = 1 s }
        """;

    // Each side removes the other one and continues, so only the lease stops the first singleton.
    private const string SplitBrain = """akka.cluster { downing-provider-class = "", auto-down-unreachable-after = 3 s }""";

    private const string LeaseMajority =
        $$"""akka.cluster.split-brain-resolver { active-strategy = lease-majority, stable-after = 3 s, down-all-when-unstable = off, lease-majority.lease-implementation = {{ReplicatedLease.ConfigPath}} }""";

    [LongTheory]
    [InlineData(SplitBrain)]
    [InlineData(LeaseMajority)]
    public async Task A_singleton_that_is_cut_off_stops_before_the_next_one_starts(string downing)
    {
        Needs.RootAndNetworkNamespaces();
        var folder = Directory.CreateTempSubdirectory("actors-singleton-").FullName;
        output.WriteLine($"the logs are in {folder}");
        using var network = Network.Create(Network.OfThisProcess, 3);
        var nodes = Enumerable.Range(1, 3).Select(node => new NodeProcess(
            ["ip", "netns", "exec", network.Namespace(node), Environment.ProcessPath!, "exec", typeof(SingletonNode).Assembly.Location, $"{node}", folder, $"{Times}\n{downing}"],
            Path.Combine(folder, $"n{node}.log"))).ToList();
        int first;
        try
        {
            await Task.WhenAll(nodes.Select(node => node.AskAsync("are you up?"))).WaitAsync(TimeSpan.FromMinutes(3));
            await Eventually.TrueAsync("a singleton works", () => Work().Count > 50);
            first = Work()[0].Node;
            network.Cut(first);
            await Eventually.TrueAsync("another singleton works", () => Work().Count(step => step.Node != first) > 50);
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }

        var work = Work();
        var (last, next) = Assert.Single(work.Zip(work.Skip(1)), pair => pair.First.Node != pair.Second.Node);
        output.WriteLine($"no singleton worked for {Stopwatch.GetElapsedTime(last.At, next.At).TotalSeconds:f1} s");
        Assert.Contains(downing == LeaseMajority ? "the split brain resolver (lease-majority) fits" : "lease has been lost", await File.ReadAllTextAsync(Path.Combine(folder, $"n{first}.log")), StringComparison.OrdinalIgnoreCase);
        Directory.Delete(folder, recursive: true);

        List<(long At, int Node)> Work() => [.. Directory.GetFiles(folder, "*.work")
            .SelectMany(file => File.ReadAllText(file).Split('\n')[..^1].Select(line => (long.Parse(line, CultureInfo.InvariantCulture), Path.GetFileName(file)[0] - '0')))
            .Order()];
    }
}
