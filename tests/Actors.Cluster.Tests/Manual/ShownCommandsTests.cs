using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>Types the commands of the manual into a shell, and compares their output with the page.</summary>
[Collection(nameof(Undisturbed))]
public sealed partial class ShownCommandsTests(ITestOutputHelper output)
{
    /// <summary>This page needs the packages, so <see cref="PackageTests"/> types it.</summary>
    internal const string Tutorial = "docs/start/tutorial.md";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>The first pages of sharding and the CDN, or with <c>ACTORS_ALL_PAGES=1</c> all pages that show commands.</summary>
    /// <remarks><c>CartsTests</c> has the first page of persistence.</remarks>
    public static TheoryData<string> Pages => Environment.GetEnvironmentVariable("ACTORS_ALL_PAGES") == "1"
        ? [.. Directory.GetFiles(Path.Combine(SourceTree.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(SourceTree.Root, file))
            .Where(page => page != Tutorial && CommandsOf(page).Count > 0)]
        : ["docs/develop/keyspaces.md", "docs/cdn/networks.md"];

    [SkippableFact, Gate, Trait("Part", "manual")]
    public async Task The_README_starts_a_cluster_and_its_commands_print_what_it_shows()
    {
        Needs.RootAndNetworkNamespaces();
        using var shell = new ReaderShell();
        var up = ManualPage.Read("README.md").Split('\n').Single(line => line.StartsWith("dotnet run", StringComparison.Ordinal));

        await shell.RunAsync(up).SucceedsAsync();

        Assert.True(shell.HasCluster, $"'{up}' starts no cluster");
        await TypeAsync("README.md", shell, output);
    }

    [LongTheory]
    [MemberData(nameof(Pages))]
    public async Task The_commands_of_a_page_print_what_the_page_shows(string page)
    {
        Needs.RootAndNetworkNamespaces();
        Needs.Dig();
        using var shell = new ReaderShell();
        await TypeAsync(page, shell, output);
    }

    internal static async Task TypeAsync(string page, ReaderShell shell, ITestOutputHelper output)
    {
        Assert.NotEmpty(CommandsOf(page));
        var (ids, wrong) = (new Dictionary<string, string>(), new List<string>());
        foreach (var command in CommandsOf(page))
        {
            if (!shell.HasCluster && NeedsCluster().IsMatch(command.Line))
                await shell.RunAsync("actors up").SucceedsAsync();
            var (line, clock) = (string.Join(' ', command.Line.Split(' ').Select(word => ids.GetValueOrDefault(word, word))), Stopwatch.StartNew());
            var result = await shell.RunAsync(line);
            while (!IsAsShown() && ShowsState().IsMatch(line) && clock.Elapsed < Patience)
                result = await shell.RunAsync($"sleep 0.2; {line}");
            output.WriteLine($"$ {line}     # {clock.Elapsed.TotalSeconds:F1} s");
            if (!IsAsShown())
                wrong.Add($"$ {line}\nThe page shows:\n{command.Output}The command ends with {result}");
            if (ShownCommand.IdIn(command.Output) is { Length: > 0 } id)
                ids.TryAdd(id, ShownCommand.IdIn(result.Output));

            bool IsAsShown() => command.Output.Length == 0 ? result.ExitCode == 0 : command.Fits(result.Output);
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Theory]
    [InlineData("n2 backup  1.5 MB\nn1 primary 0.0 kB", true)]
    [InlineData("n1 primary 7 kB\nn2 learner 7 kB", false)]
    [InlineData("n1 primary 7 kB", false)]
    [InlineData("n1 primary 7 kB\nn2 backup 7 kB\nwarning", false)]
    public void Only_figures_and_the_order_of_lines_may_differ(string printed, bool fits) =>
        Assert.Equal(fits, ShownCommand.AllOf("```\n$ actors status\nn1 primary 7 kB\nn2 backup 7 kB\n```\n").Single().Fits(printed));

    private static List<ShownCommand> CommandsOf(string page) => ShownCommand.AllOf(File.ReadAllText(Path.Combine(SourceTree.Root, page)));

    [GeneratedRegex("^(curl|actors (?!up|plan|simulate|certs))")]
    private static partial Regex NeedsCluster();

    /// <summary>These commands change nothing. They show a state that the cluster reaches while a person types.</summary>
    [GeneratedRegex("^(dig|actors (status|nodes$|edges status|group show|shards($| --)))")]
    private static partial Regex ShowsState();
}
