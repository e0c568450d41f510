namespace Actors.Tests.NodeTests;

public sealed class PlanCommandTests
{
    [Fact]
    public async Task Both_protocols_are_compared_and_one_is_recommended_with_its_reason()
    {
        var (exitCode, output, error) = await RunAsync("plan --replicas 5 --rtt 10ms --write-ratio 0.2");

        Assert.Equal((0, ""), (exitCode, error));
        foreach (var line in new[]
        {
            "5 replicas, 10 ms round trip between two machines",
            "  write            20 ms (4L)",
            "  read, lease      10 ms (2L)",
            "  write            30 ms (6L)",
            "  read, barrier    30 ms (6L)",
            "  load             messages for one write, without batching: 10 at the primary, 2 at a backup",
            "  load             messages for one write, without batching: 4 at the head, at most 6 at a middle member, 3 at the tail",
            "  bytes            the primary sends each write 4 times, a backup never",
            "  bytes            each member sends each write once, the tail never",
            "3 failures one after the other",
            "recommended: primary-backup: its latency does not grow with the number of replicas: a write takes 4 one-way delays, and 6 in a chain",
        })
            Assert.Contains(line, output, StringComparison.Ordinal);
        Assert.Contains("recommended: chain: most operations are writes", (await RunAsync("plan --replicas 7 --write-ratio 0.9")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--replicas 1", "--replicas must be a number from 2 to 32.")]
    [InlineData("--rtt 10", "--rtt '10' is not a time: write a number above 0 with the unit ms, such as 10ms.")]
    [InlineData("--rtt 0ms", "--rtt '0ms' is not a time: write a number above 0 with the unit ms, such as 10ms.")]
    [InlineData("--write-ratio 2", "--write-ratio must be a number from 0 to 1.")]
    public async Task An_error_is_one_line_with_the_option_and_its_range(string options, string line) =>
        Assert.Equal((2, "", $"{line} See: actors plan --help\n"), await RunAsync($"plan {options}"));

    [Theory]
    [InlineData("plan --watch --rtt 1ms", "--rtt cannot be given with --watch, which measures it")]
    [InlineData("plan --group orders", "--group needs --watch")]
    public async Task Assumed_and_measured_values_do_not_mix(string command, string line) => Assert.Equal((2, "", $"{line}\n"), await RunAsync(command));

    private static Task<(int ExitCode, string Output, string Error)> RunAsync(string line) => TestTerminal.RunAsync(line.Split(' '));
}
