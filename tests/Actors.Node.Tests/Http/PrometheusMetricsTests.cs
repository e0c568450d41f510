using System.Diagnostics.Metrics;
using Actors.Hosting.Http;
using Actors.Membership;
using Actors.Replication;
using Actors.Tests.NodeTests;

namespace Actors.Tests.HttpHostingTests;

public sealed class PrometheusMetricsTests
{
    [Fact, Gate]
    public async Task The_shards_of_a_deleted_keyspace_leave_the_metrics()
    {
        await using var node = new WebNode();
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");
        await RunAsync("keyspace create short-lived");
        await RunAsync("put a 1 --keyspace short-lived");
        Assert.Matches("actors_commit_duration_seconds_count.*short-lived", await ScrapeAsync());

        await RunAsync("keyspace delete short-lived --yes");

        await new Poller(TimeSpan.FromSeconds(60), intervalMs: 50).UntilAsync(
            () => ScrapeAsync(), text => !text.Contains("short-lived", StringComparison.Ordinal));
        Assert.Matches("actors_kicks_total.*\"stock\"", await ScrapeAsync());

        Task RunAsync(string line) => WebNode.RunAsync([.. line.Split(' '), "--at", node.Url]);

        async Task<string> ScrapeAsync() => await (await node.SendAsync("GET /metrics")).TextAsync();
    }

    [Fact, Gate]
    public void Five_thousand_groups_all_have_their_series()
    {
        using var metrics = new PrometheusMetrics("many", buckets: [1], "Actors");
        var node = new NodeId("many");
        var groups = Enumerable.Range(0, 5_000).Select(number => new GroupId($"g{number}")).ToList();
        var meters = groups.ConvertAll(group => new ReplicaMeter(group, node));
        meters.ForEach(meter => meter.Committed(TimeSpan.Zero));

        var counts = LinesOf(metrics, "node=\"many\"").CountBy(line => line.Split('{')[0]).ToDictionary();
        meters.ForEach(meter => meter.End());
        groups.ForEach(group => ReplicaMeter.OnDeleted(group, node));

        Assert.All(
            ["actors_replica_role", "actors_kicks_total", "actors_commit_duration_seconds_count"],
            name => Assert.Equal(groups.Count, counts[name]));
        Assert.Empty(LinesOf(metrics, "node=\"many\""));
    }

    [Fact]
    public void Each_kind_of_instrument_has_its_text_beside_a_gauge_that_fails()
    {
        using var meter = new Meter("kinds");
        using var metrics = new PrometheusMetrics("test", buckets: [1, 2], meter.Name);
        KeyValuePair<string, object?>[] tags = [new("b.c", "\"\\\n"), new("a", 1)];
        var sent = meter.CreateCounter<long>("kinds.sent", "By");
        sent.Add(2, tags);
        sent.Add(3, tags[1], tags[0]);
        meter.CreateUpDownCounter<int>("kinds.open").Add(-1);
        meter.CreateObservableGauge("kinds.broken", int () => throw new InvalidOperationException());
        meter.CreateObservableCounter("kinds.seen", () => 7);
        Array.ForEach([1, 1.5, 9], meter.CreateHistogram<double>("kinds.wait", "s").Record);
        metrics.Collect();

        var lines = LinesOf(metrics, "kinds_").Where(line => !line.StartsWith("# HELP", StringComparison.Ordinal));

        Assert.Equal(
            """
            # TYPE kinds_open gauge
            kinds_open{otel_scope_name="kinds"} -1
            # TYPE kinds_seen_total counter
            kinds_seen_total{otel_scope_name="kinds"} 7
            # TYPE kinds_sent_bytes_total counter
            kinds_sent_bytes_total{otel_scope_name="kinds",a="1",b_c="\"\\\n"} 5
            # TYPE kinds_wait_seconds histogram
            kinds_wait_seconds_bucket{otel_scope_name="kinds",le="1"} 1
            kinds_wait_seconds_bucket{otel_scope_name="kinds",le="2"} 2
            kinds_wait_seconds_bucket{otel_scope_name="kinds",le="+Inf"} 3
            kinds_wait_seconds_sum{otel_scope_name="kinds"} 11.5
            kinds_wait_seconds_count{otel_scope_name="kinds"} 3
            """,
            string.Join('\n', lines),
            ignoreLineEndingDifferences: true);
    }

    [Fact, Gate]
    public void A_metric_takes_no_series_beyond_its_limit()
    {
        using var meter = new Meter("limit");
        using var metrics = new PrometheusMetrics("test", buckets: null, meter.Name);
        var counter = meter.CreateCounter<long>("endless");

        for (var number = 0; number <= MetricFamily.MaxSeries; number++)
            counter.Add(1, KeyValuePair.Create<string, object?>("number", number));

        Assert.Equal(MetricFamily.MaxSeries, LinesOf(metrics, "endless_total{").Length);
    }

    private static string[] LinesOf(PrometheusMetrics metrics, string part) =>
        Array.FindAll(metrics.Collect().ToString().Split('\n'), line => line.Contains(part, StringComparison.Ordinal));
}
