using System.Text;
using System.Text.Json;
using Actors.Node.Commands;
using Spectre.Console;

namespace Actors.Tests.NodeTests;

public sealed class SimulateCommandTests
{
    [Fact, Gate]
    public async Task A_sweep_ends_with_a_summary()
    {
        var (exitCode, output, error) = await RunAsync("simulate --protocol primary-backup --seeds 1-2");

        Assert.Equal((0, ""), (exitCode, error));
        foreach (var line in new[] { "seeds           2 (1 to 2)", "virtual time ", "steps ", "operations ", "faults ", "sometimes       a member was kicked: ", "violations      0", "trace hash      " })
            Assert.Contains(line, output, StringComparison.Ordinal);
        Assert.Contains("linearizability 0 of 2 searches undecided", output, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task Links_can_be_simulated_too()
    {
        var (exitCode, output, error) = await RunAsync("simulate --protocol delivery --seeds 1-20");

        Assert.Equal((0, ""), (exitCode, error));
        Assert.Contains("violations      0", output, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task The_JSON_document_does_not_depend_on_the_number_of_threads()
    {
        var (exitCode, output, error) = await RunAsync("simulate --seeds 1-3 --json --parallel 1");

        Assert.Equal((0, ""), (exitCode, error));
        using var document = JsonDocument.Parse(output);
        Assert.Equal(
            ["seeds", "virtualHours", "steps", "operations", "faults", "violations", "traceHash", "searches", "undecided"],
            document.RootElement.EnumerateObject().Select(field => field.Name));
        Assert.Equal(3, document.RootElement.GetProperty("seeds").GetInt32());
        Assert.Empty(document.RootElement.GetProperty("violations").EnumerateArray());
        Assert.Equal(output, (await RunAsync("simulate --seeds 1-3 --json --parallel 3")).Output);
    }

    [Fact, Gate]
    public async Task Progress_is_shown_on_a_terminal_only()
    {
        using var screen = new StringWriter();
        using var output = new MemoryStream();
        using var error = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.Yes, Interactive = InteractionSupport.Yes, Out = new AnsiConsoleOutput(screen) });

        var exitCode = await Cli.RunAsync(new Terminal(Stream.Null, output, error, isInteractive: true) { Screen = console }, ["simulate", "--seeds", "1-3"]);

        Assert.Equal((0, ""), (exitCode, error.ToString()));
        Assert.Contains("3 seeds, 0 violations", screen.ToString(), StringComparison.Ordinal);
        Assert.Contains("100%", screen.ToString(), StringComparison.Ordinal);
        Assert.StartsWith("seeds           3 (1 to 3)", Encoding.UTF8.GetString(output.ToArray()), StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_random_sweep_prints_its_seeds_so_that_it_can_be_repeated()
    {
        var (_, output, seeds) = await RunAsync("simulate --protocol delivery --random 2");

        Assert.Matches(@"^--seeds \d{7,}-\d{7,}\n$", seeds);
        Assert.StartsWith("seeds           2 (", output, StringComparison.Ordinal);
        Assert.Equal(output, (await RunAsync($"simulate --protocol delivery {seeds.Trim()}")).Output);
    }

    [Fact, Gate]
    public async Task A_run_that_takes_too_long_names_its_seed_and_ends_the_sweep_on_request()
    {
        // The first seed has more than a million steps.
        var (exitCode, output, _) = await RunAsync(
            "simulate --protocol broadcast --seeds 6610192-6610999 --time-limit 1 --stop-at-first --parallel 1");

        Assert.Equal(1, exitCode);
        Assert.StartsWith("seed 6610192: 'The Run Ends In Time' does not hold", output, StringComparison.Ordinal);
        Assert.Contains("seeds           1 (6610192 to 6610192)", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--random 5 --seeds 1-5", "--random chooses the seeds, so leave out --seed and --seeds.")]
    [InlineData("--time-limit 0", "--time-limit must be a number from 1 to 86400.")]
    [InlineData("--protocol paxos", "--protocol 'paxos' is unknown; known are: primary-backup, chain, craq, change, disks, lossy, "
        + "delivery, broadcast, byzantine, plumtree, keyspace, cluster, backup, bank, transactions, run-once, "
        + "full-disks, slow-disks, regions, edges.")]
    [InlineData("--seeds 9-1", "--seeds must be two numbers of at least 0, the first not above the second, such as 1-10000.")]
    [InlineData("--seeds 1-x", "--seeds must be two numbers of at least 0, the first not above the second, such as 1-10000.")]
    [InlineData("--seed 1-2", "--seed must be a number of at least 0.")]
    [InlineData("--loss 1.5", "--loss must be a number from 0 to 1.")]
    [InlineData("--duplicate -0.1", "--duplicate must be a number from 0 to 1.")]
    [InlineData("--nodes 8", "--nodes must be a number from 1 to 7.")]
    [InlineData("--parallel 0", "--parallel must be a number from 1 to 64.")]
    [InlineData("--nodes 5 --down 3", "--down must be from 0 to 2, a minority of --nodes 5: without a majority, the group could not work.")]
    [InlineData("--down 1", "--down needs --nodes, because it must be a minority of the members.")]
    [InlineData("--protocol delivery --nodes 3", "--nodes and --down do not apply: --protocol delivery chooses its nodes itself.")]
    [InlineData("--trace", "--trace needs --seed, because it writes the trace of one run.")]
    public async Task An_error_is_one_line_with_the_option_and_its_range(string options, string line) =>
        Assert.Equal((2, "", $"{line} See: actors simulate --help\n"), await RunAsync($"simulate {options}"));

    private static Task<(int ExitCode, string Output, string Error)> RunAsync(string line) => TestTerminal.RunAsync(line.Split(' '));
}
