using Actors.Hosting;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>Processes with different numbers of shards in one Akka cluster.</summary>
[Gate]
public sealed class ShardCountTests
{
    [Fact]
    public async Task A_host_and_a_proxy_with_another_number_end_before_they_route_a_message()
    {
        await using var cluster = new MixedCluster();
        var node = await cluster.StartNodeAsync(app => app.AddEntity<Diary>("diaries", shards: 6));
        Assert.Equal(0, await node["ann"].AskRepeating(new Knocks()));

        foreach (var options in new ShardOptions[] { new(), new() { Role = "back" } })
        {
            var other = await cluster.StartClientAsync(app => app.AddEntity<Diary>("diaries", options, shards: 7)
                .ConfigureAkka(akka => akka.WithActors((_, registry) =>
                    registry.Get<Diary>().Tell(new ShardingEnvelope("ann", new Write("too early"))))));
            await other.LogsAsync("the entity 'diaries' has 7 shards here, but 6 on n0");
            await Eventually.TrueAsync("the host stops", () => IsStopping(other));
            Assert.False(HostParts.Of(other.System).ShardGuard!.IsAdmitted);
            await cluster.StopAsync(other);
        }

        Assert.Equal(["tea!"], await node["ann"].AskRepeating(new Write("tea")));
        await MixedCluster.HealthIsAsync(node, HealthStatus.Healthy);
    }

    [Fact]
    public async Task Of_two_that_start_at_once_one_ends_and_the_number_can_change_when_the_other_has_stopped()
    {
        await using var cluster = new MixedCluster();
        await MixedCluster.UpAsync(await cluster.StartNodeAsync(_ => { }));

        var both = await Task.WhenAll(StartAsync(shards: 6), StartAsync(shards: 7));
        await Eventually.TrueAsync("one host stops", () => both.Any(IsStopping));
        var (refused, admitted) = (both.Single(IsStopping), both.Single(app => !IsStopping(app)));
        Assert.Equal(["tea!"], await admitted["ann"].Ask(new Write("tea")));
        Assert.False(HostParts.Of(refused.System).ShardGuard!.IsAdmitted);

        await cluster.StopAsync(refused);
        await cluster.StopAsync(admitted);
        var next = await StartAsync(shards: 8);
        Assert.Equal(["tea!"], await next["ann"].AskRepeating(new Read()));

        Task<DiaryApp> StartAsync(int shards) => cluster.StartClientAsync(app => app.AddEntity<Diary>("diaries", shards: shards));
    }

    private static bool IsStopping(DiaryApp app) => app.Get<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested;
}
