using Actors.Hosting.Http;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.HttpHostingTests;

/// <summary>A lag or age that is not known is not shown as a small one.</summary>
public sealed class UnknownLagTests
{
    [Fact]
    public async Task The_metrics_do_not_keep_the_last_lag_of_a_leader_that_is_deposed()
    {
        const string Series = @"actors_member_lag\{.*group=.deposed.*\} 3";
        await using var node = new WebNode();
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        var meter = new ReplicaMeter(new GroupId("deposed"), new NodeId("n1"));
        meter.Lag([(new NodeId("n2"), 3)]);
        Assert.Matches(Series, await MetricsAsync());

        meter.Role(ReplicaRole.Backup, default);

        Assert.DoesNotMatch(Series, await MetricsAsync());
        meter.End();

        async Task<string> MetricsAsync() => await (await node.SendAsync("GET /metrics")).Content.ReadAsStringAsync();
    }

    [Theory]
    [InlineData("primary", "age 1 s"), InlineData("backup", "age 1 s, unknown for shards without a leader")]
    public void The_backlog_of_a_keyspace_says_that_a_shard_is_not_counted(string role, string end)
    {
        var backlog = new BacklogEntry(Messages: 1, Timers: 0, Paused: 0, Parked: 0, AgeSeconds: 1);
        var status = new StatusDocument([], [Shard("k.s1", "primary") with { Backlog = backlog }, Shard("k.s2", role)]);

        Assert.EndsWith(end, BacklogEntry.Lines(status).Single());

        static GroupEntry Shard(string name, string role) =>
            new(name, "primary-backup", 1, "n1", [new MemberEntry("n1", role, 1, 0, 0, 0, "")]) { Keyspace = "k" };
    }
}
