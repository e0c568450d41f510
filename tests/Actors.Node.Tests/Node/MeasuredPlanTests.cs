using Actors.Hosting.Http;
using Actors.Node.Commands;

namespace Actors.Tests.NodeTests;

public sealed class MeasuredPlanTests
{
    [Fact]
    public void A_long_chain_with_small_writes_is_told_how_much_faster_a_primary_would_be() => Assert.Equal(
        [
            "orders: 1000 writes/s, 500 reads/s, 10.00 ms round trip, 1.00 ms sync",
            "  chain           write 33.00 ms, read 28.00 ms, mean 31.34 ms; the busiest member sends 0.8 of 1000 Mbit/s",
            "  primary-backup  write 19.00 ms, read 18.00 ms, mean 18.67 ms; the busiest member sends 3.2 of 1000 Mbit/s",
            "  primary-backup would take 40 % less time: actors group change orders --protocol primary-backup",
        ],
        Lines(Report("chain", 0, 0), Report("chain", 1000, 100)));

    [Theory]
    [InlineData(100, "keep primary-backup: chain would take 68 % more time")]
    [InlineData(31_000, "chain would take 62 % less time: actors group change orders --protocol chain")]
    public void A_chain_wins_when_the_link_of_the_primary_is_nearly_full(int bytes, string verdict) =>
        Assert.Equal($"  {verdict}", Lines(Report("primary-backup", 0, 0), Report("primary-backup", 1000, bytes)).Last());

    [Fact]
    public void Nothing_is_estimated_without_load_or_across_a_change()
    {
        var report = Report("chain", 1000, 100);

        Assert.Contains("nothing to compare", Assert.Single(Lines(report, report)), StringComparison.Ordinal);
        Assert.Contains("measuring again", Assert.Single(Lines(report, report with { Epoch = 2 })), StringComparison.Ordinal);
        Assert.Contains("measuring again", Assert.Single(Lines(report, Report("chain", 1, 100))), StringComparison.Ordinal);
    }

    private static IEnumerable<string> Lines(LoadDocument before, LoadDocument after) => new MeasuredPlan(before, [after], seconds: 1, megabits: 1000).Lines("orders");

    private static LoadDocument Report(string protocol, int writes, int bytes) => new(
        "n1", 1, new ModeEntry(protocol, "all", protocol == "chain" ? "directory" : "self", "barrier"),
        [.. Enumerable.Range(1, 5).Select(i => new MemberLoad($"n{i}", i == 1 ? 0 : 10, writes, writes * bytes, writes / 10, writes, writes))]);
}
