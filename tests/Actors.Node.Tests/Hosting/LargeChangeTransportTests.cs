using Actors.Membership;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Tests.HostingTests;

/// <summary>Changes that are far larger than a frame, over real connections and stores, with the default time-outs.</summary>
public sealed class LargeChangeTransportTests
{
    private static readonly GroupId Group = new("bulk");
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(Protocol.PrimaryBackup, "on")]
    [InlineData(Protocol.PrimaryBackup, "off")]
    [InlineData(Protocol.Chain, "on")]
    public async Task Large_and_slow_changes_commit_and_survive_a_restart(Protocol protocol, string direct)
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
        Assert.Equal("100001", await SubmitAsync(new(BulkVerb.Fill, 100_000, 10)));
        Assert.Equal("0", await SubmitAsync(new(BulkVerb.Clear)));
        Assert.Equal("1", await SubmitAsync(new(BulkVerb.Fill, 1, 8_380_000)));
        Assert.Equal("5001", await SubmitAsync(new(BulkVerb.Fill, 5_000, 1_000)));
        var content = await DescribeAsync();
        for (var node = 1; node <= 3; node++)
            await nodes.StopAsync(node);
        await nodes.StartAsync();
        await nodes.WaitUntilWholeAsync(Group);

        Assert.StartsWith("5001 rows, 13380000 bytes", content, StringComparison.Ordinal);
        Assert.Equal(content, await DescribeAsync());

        TypedGroup<Bulk, string> Client() => new(nodes[2].Group(Group));

        Task<string> SubmitAsync(Bulk command) => Client().SubmitAsync(command, timeout: Limit);

        Task<string> DescribeAsync() => Client().QueryAsync(new Bulk(BulkVerb.Describe), timeout: Limit);
    }
}
