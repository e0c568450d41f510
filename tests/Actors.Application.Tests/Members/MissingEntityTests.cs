using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

/// <summary>An Akka cluster in which some programs lack a type of entity.</summary>
[Gate]
public sealed class MissingEntityTests
{
    private const string Back = "akka.cluster.roles = [back]";

    [Fact]
    public async Task New_entities_start_beside_a_program_without_them_and_health_names_a_member_that_prevents_it()
    {
        await using var cluster = new MixedCluster();
        var node = await cluster.StartNodeAsync(app => app.AddEntity<Diary>("diaries"));
        var further = await cluster.StartClientAsync(_ => { });
        await MixedCluster.UpAsync(further);

        await WriteToNewDiariesAsync(node, "a");
        Assert.Empty(ClusterSharding.Get(further.System).ShardTypeNames);
        await MixedCluster.HealthIsAsync(node, HealthStatus.Healthy);

        using var plain = ActorSystem.Create("diary", ConfigurationFactory.ParseString("""
            akka { actor.provider = cluster, loglevel = OFF, stdout-loglevel = OFF }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """));
        var member = Akka.Cluster.Cluster.Get(plain);
        member.Join(node.Cluster.SelfAddress);
        await MixedCluster.HealthIsAsync(node, HealthStatus.Degraded);
        var line = (await MixedCluster.HealthAsync(node)).Description;
        Assert.StartsWith($"new entities of 'diaries' cannot start, because 127.0.0.1:{member.SelfAddress.Port} lacks them", line);

        await member.LeaveAsync().WaitAsync(DiaryApp.Patience);
        await MixedCluster.HealthIsAsync(node, HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_program_without_the_entity_takes_its_coordinator_over_and_restarts_remembered_entities()
    {
        await using var cluster = new MixedCluster();
        await cluster.StartNodeAsync(_ => { });
        var first = await cluster.StartClientAsync(Declare, Back);
        await WriteToNewDiariesAsync(first, "a");
        await MixedCluster.UpAsync(await cluster.StartClientAsync(_ => { }, Back));
        var last = await cluster.StartClientAsync(Declare, Back);
        await MixedCluster.UpAsync(last);

        await cluster.StopAsync(first);

        await Eventually.TrueAsync("the remembered diaries run", async () =>
            (await last.Get<Entities<Diary>>().Region.Ask<ShardRegionStats>(GetShardRegionStats.Instance)).Stats.Values.Sum() == 5);
        await WriteToNewDiariesAsync(last, "b");
        await MixedCluster.HealthIsAsync(last, HealthStatus.Healthy);

        static void Declare(ActorsBuilder app) => app.AddEntity<Diary>("diaries", new() { Role = "back", RememberEntities = true });
    }

    [Fact]
    public async Task The_oldest_member_is_named_when_the_coordinator_needs_a_journal_that_only_the_other_program_has()
    {
        await using var cluster = new MixedCluster();
        await MixedCluster.UpAsync(await cluster.StartNodeAsync(_ => { }));
        var options = new ShardOptions { RememberEntities = true };
        var client = await cluster.StartClientAsync(
            app => app.AddEntity<Diary>("diaries", options), "akka.cluster.sharding.journal-plugin-id = akka.persistence.journal.inmem");

        await client.LogsAsync("new entities of 'diaries' cannot start, because n0 lacks them");
        await MixedCluster.HealthIsAsync(client, HealthStatus.Degraded);
    }

    private static async Task WriteToNewDiariesAsync(DiaryApp app, string prefix)
    {
        var replies = await Task.WhenAll(Enumerable.Range(0, 5).Select(i => app[$"{prefix}{i}"].Ask(new Write("tea"))));
        Assert.All(replies, lines => Assert.Equal(["tea!"], lines));
    }
}
