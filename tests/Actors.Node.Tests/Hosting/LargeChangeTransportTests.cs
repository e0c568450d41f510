using Actors.Membership;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Tests.HostingTests;

/// <summary>Changes that are far larger than a frame, over real connections and stores, with the default time-outs.</summary>
public sealed class LargeChangeTransportTests
{
    private static readonly GroupId Group = new("bulk");
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact, Gate]
    public Task A_large_and_a_slow_change_commit_and_survive_a_restart() => RunAsync(Protocol.PrimaryBackup, "on", 3_000, 2_000_000);

    [LongTheory]
    [InlineData(Protocol.PrimaryBackup, "on")]
    [InlineData(Protocol.PrimaryBackup, "off")]
    [InlineData(Protocol.Chain, "on")]
    public Task Changes_near_the_limit_commit_and_survive_a_restart(Protocol protocol, string direct) =>
        RunAsync(protocol, direct, 100_000, 8_380_000);

    private static async Task RunAsync(Protocol protocol, string direct, int rows, int valueBytes)
    {
        await using var nodes = new EmbeddedNodes(
            3, options => options.AddGroup(Group.Value, () => new BulkMachine(), group => group with { Protocol = protocol }))
        {
            Hocon = $"actors.direct.enabled = {direct}",
        };
        await nodes.StartAsync();
        await nodes.WaitUntilWholeAsync(Group);

        Assert.Equal("1", await SubmitAsync(new(BulkVerb.Store, Text: new string('x', 60_000))));
        Assert.Equal("1", await SubmitAsync(new(BulkVerb.Compute)));
        Assert.Equal($"{rows + 1}", await SubmitAsync(new(BulkVerb.Fill, rows, 10)));
        Assert.Equal("0", await SubmitAsync(new(BulkVerb.Clear)));
        Assert.Equal("1", await SubmitAsync(new(BulkVerb.Fill, 1, valueBytes)));
        var content = await DescribeAsync();
        for (var node = 1; node <= 3; node++)
            await nodes.StopAsync(node);
        await nodes.StartAsync();
        await nodes.WaitUntilWholeAsync(Group);

        Assert.StartsWith($"1 rows, {valueBytes} bytes", content, StringComparison.Ordinal);
        Assert.Equal(content, await DescribeAsync());

        TypedGroup<Bulk, string> Client() => new(nodes[2].Group(Group));

        Task<string> SubmitAsync(Bulk command) => Client().SubmitAsync(command, timeout: Limit);

        Task<string> DescribeAsync() => Client().QueryAsync(new Bulk(BulkVerb.Describe), timeout: Limit);
    }
}
