using Actors.Hosting;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

[Gate]
public sealed class FirstReadinessTests
{
    [Fact]
    public async Task A_node_serves_only_once_its_entities_can_start_and_then_also_while_they_pause()
    {
        await using var cluster = new MixedCluster();
        var node = await cluster.StartNodeAsync(Declare);
        await AnswersAsync(node, "the entities 'diaries' wait for their coordinator in the Akka cluster");

        await cluster.StartClientAsync(Declare);
        await AnswersAsync(node, reason: null);
        await node.Get<Entities<Diary>>().Region.GracefulStop(DiaryApp.Patience);

        Assert.Equal(HealthStatus.Healthy, (await ReplicationProbes.ServingAsync(node.System)).Status);

        static void Declare(ActorsBuilder app) => app.AddEntity<Diary>("diaries")
            .ConfigureAkka(akka => akka.AddHocon("akka.cluster.min-nr-of-members = 2", HoconAddMode.Prepend));
    }

    [Fact]
    public async Task A_node_does_not_wait_for_entities_that_run_only_on_other_members()
    {
        await using var cluster = new MixedCluster();

        var node = await cluster.StartNodeAsync(app => app.AddEntity<Diary>("diaries", new() { Role = "back" }));

        await AnswersAsync(node, reason: null);
    }

    [Fact]
    public async Task A_node_serves_only_once_its_host_has_started_the_later_services()
    {
        await using var cluster = new MixedCluster();
        var (late, app) = (new LateService(), new TaskCompletionSource<ActorSystem>());
        var start = cluster.StartProgramAsync(isNode: true, builder => builder
            .AddActors("diary", all => all.ConfigureAkka(akka => akka.AddStartup((system, _) => app.SetResult(system))))
            .Services.AddHostedService(_ => late));

        await AnswersAsync(await app.Task.WaitAsync(DiaryApp.Patience), "the application still starts");
        late.Start.SetResult();

        await AnswersAsync(await start, reason: null);
    }

    [Fact]
    public async Task A_node_that_does_not_find_its_cluster_says_so()
    {
        const string Id = "5071bd928d01202a23b26be3129b43a6";
        await using var cluster = new MixedCluster { MoreSettings = [$"Actors:ClusterId={Id}"] };

        var node = await cluster.StartNodeAsync(app => app.AddEntity<Diary>("diaries"));

        await Eventually.TrueAsync("the probe names the cluster", async () => (await ReplicationProbes.ServingAsync(node.System))
            .Description!.StartsWith($"no node of cluster {Id}", StringComparison.Ordinal));
    }

    private static Task AnswersAsync(DiaryApp app, string? reason) => AnswersAsync(app.System, reason);

    private static Task AnswersAsync(ActorSystem system, string? reason) =>
        Eventually.TrueAsync(reason ?? "the node serves", async () => (await ReplicationProbes.ServingAsync(system)).Description == reason);

    private sealed class LateService : IHostedService
    {
        public TaskCompletionSource Start { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartAsync(CancellationToken cancellationToken) => Start.Task;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
