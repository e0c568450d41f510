using System.Text.Json.Nodes;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Tests.NodeTests;

public sealed class VerifyCommandTests : CommandTest
{
    private static readonly NodeId N1 = new("n1");
    private static readonly NodeId N2 = new("n2");

    [Theory, Gate]
    [InlineData("verify")]
    [InlineData("verify --all")]
    public async Task Keys_that_differ_are_printed_with_their_nodes(string command)
    {
        Node.Replication.Check = new GroupCheck(5, [Replica(N1, 1), Replica(N2, 2)])
        {
            Differences = [new("refund", new Dictionary<NodeId, ulong?> { [N1] = 255, [N2] = null })],
        };

        var (exitCode, output, _) = await RunAsync([.. command.Split(' '), "--at", Node.Url]);

        Assert.Equal(1, exitCode);
        Assert.EndsWith("key 'refund' differs: 00000000000000ff on n1; missing on n2\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_groups_get_a_line_or_a_document()
    {
        Node.Replication.Check = new GroupCheck(5, [Replica(N1, 1), Replica(N2, 1)]);

        Assert.Equal((0, "default: 2 replicas agree at index 5\n", "1 of 1 groups agree\n"), await RunAsync("verify", "--all"));
        Assert.True((bool)JsonNode.Parse((await RunAsync("verify", "--all", "--json")).Output)!["default"]!["agree"]!);
    }

    [Theory]
    [InlineData("verify --all --group default", "give only one of")]
    [InlineData("verify --all --keyspace orders", "give only one of")]
    [InlineData("verify --keyspace other", "no shard of keyspace 'other'")]
    public async Task A_wrong_selection_is_refused(string command, string reason)
    {
        var (exitCode, _, error) = await RunAsync([.. command.Split(' '), "--at", Node.Url]);

        Assert.Equal(2, exitCode);
        Assert.StartsWith(reason, error, StringComparison.Ordinal);
    }

    private static ReplicaStatus Replica(NodeId node, UInt128 state) =>
        new(new GroupId("default"), node, ReplicaRole.Backup, new Epoch(1), 5, 5, 5, N1, [N1, N2], [], "", new Dictionary<string, string>())
        {
            Check = new ReplicaCheck(5, 1, state, 5, 3, 40),
        };
}
