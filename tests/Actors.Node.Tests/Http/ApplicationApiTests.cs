using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Persistence.Failover;
using Actors.Tests.NodeTests;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;

namespace Actors.Tests.HttpHostingTests;

/// <summary>A real node with fast failover and a shard region.</summary>
public sealed class ApplicationApiTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact, Gate]
    public async Task The_status_and_the_metrics_show_the_lease_and_the_entities_of_a_member()
    {
        await using var node = new WebNode();
        var clustering = new ClusterOptions { SeedNodes = [$"akka.tcp://shop@127.0.0.1:{node.Cluster[0]}"] };
        var extractor = HashCodeMessageExtractor.Create(maxNumberOfShards: 1, message => message as string);
        await node.StartWorkerAsync(akka => akka
            .WithClustering(clustering).WithReplicationApi(node.Port).WithJournalPart().WithFeatures(new FailoverFeature(akka.Hocon()))
            .WithShardRegion<Echo>("echoes", _ => Props.Create<Echo>(), extractor, new ShardOptions()));
        var region = node.Service<ActorRegistry>().Get<Echo>();
        await Task.WhenAll(region.Ask<string>("ann", Limit), region.Ask<string>("bob", Limit), region.Ask<string>("eve", Limit));

        await ShowsAsync(StatusAsync, @"\nn1 +up +held +[\d.]+ s +1 +3\nentities/shards +n1\nechoes +3/1\n");
        await ShowsAsync(MetricsAsync, """actors_sharding_entities\{[^}]*member="n1",node="n1",region="echoes"\} 3\n""");
        await ShowsAsync(MetricsAsync, """actors_failover_lease_held\{[^}]*node="n1"\} 1\n""");
        await ShowsAsync(MetricsAsync, """actors_failover_member_lease\{[^}]*member="n1",node="n1"\} 1\n""");
        await ShowsAsync(MetricsAsync, """actors_failover_evictions_total\{[^}]*node="n1",reason="broken-link"\} 0\n""");

        var status = await (await node.SendAsync("GET /v1/status")).JsonAsync();
        Assert.Equal("shop", status.GetProperty("cluster").GetString());
        var groups = status.GetProperty("groups").GetArrayLength();
        await ShowsAsync(() => WebNode.RunAsync("nodes", "--at", node.Url), $@"\nn1 +active +yes +\S+ +- +{groups} ");

        async Task<string> StatusAsync() => "\n" + (await TestTerminal.RunAsync("status", "--at", node.Url)).Error;

        async Task<string> MetricsAsync() => await (await node.SendAsync("GET /metrics")).TextAsync();

        static Task ShowsAsync(Func<Task<string>> read, string pattern) =>
            new Poller(Limit).UntilAsync(read, text => System.Text.RegularExpressions.Regex.IsMatch(text, pattern), pattern);
    }

    public sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message);
    }
}
