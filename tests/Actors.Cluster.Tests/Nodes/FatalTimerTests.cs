namespace Actors.Cluster.Tests;

public sealed class FatalTimerTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemplateCluster _cluster = new("call-timeout = 6 s") { Arguments = ["fuse"] };

    [LongTheory]
    [InlineData("overflow", "Stack overflow")]
    [InlineData("hang", "has hung for 6 s (actors.call-timeout)")]
    public Task Under_a_supervisor_a_fatal_timer_is_parked_and_the_cluster_serves_again(string bug, string lastWords) =>
        _cluster.WithLogsAsync(output, async () =>
        {
            await _cluster.StartAsync(typeof(FuseProgram).Assembly.Location, 1, 2, 3);
            using var http = new HttpNode(_cluster.UrlOf(1), null);
            Assert.Equal("1", (await http.SendAsync(HttpMethod.Post, $"/later-{bug}")).Body);

            var recovery = AwaitRecoveryAsync();
            var restarts = await _cluster.SuperviseAsync(until: recovery);
            await recovery;

            output.WriteLine($"{restarts} restarts");
            Assert.Contains(lastWords, _cluster.Logs, StringComparison.Ordinal);
            Assert.Equal("2", (await http.SendAsync(HttpMethod.Post, "/count")).Body);
        });

    [LongFact]
    public Task An_endless_query_fails_at_its_deadline_and_ends_no_process() => _cluster.WithLogsAsync(output, async () =>
    {
        await _cluster.StartAsync(typeof(FuseProgram).Assembly.Location, 1, 2, 3);
        using var http = new HttpNode(_cluster.UrlOf(1), null);
        Assert.Equal("1", (await http.SendAsync(HttpMethod.Post, "/count")).Body);

        Assert.Matches("^Failed: .* has run for 5.4 s", (await http.SendAsync(HttpMethod.Get, "/query/endless")).Body);

        Assert.Equal("2", (await http.SendAsync(HttpMethod.Post, "/count")).Body);
        Assert.DoesNotContain("has hung", _cluster.Logs, StringComparison.Ordinal);
    });

    [LongFact]
    public Task Under_a_supervisor_a_query_that_hangs_is_blamed() => _cluster.WithLogsAsync(output, async () =>
    {
        await _cluster.StartAsync(typeof(FuseProgram).Assembly.Location, 1, 2, 3);
        using var http = new HttpNode(_cluster.UrlOf(1), null);
        Assert.Equal("1", (await http.SendAsync(HttpMethod.Post, "/count")).Body);

        var blame = RealCluster.UntilAsync("the query is blamed", async () =>
            (await http.SendAsync(HttpMethod.Get, "/query/hang")).Body is var body && body.Contains("killed or hung") ? body : null);
        await _cluster.SuperviseAsync(until: blame);
        await blame;

        // A third node may have begun the query before the blame, and still hangs.
        var settled = _cluster.UntilAsync("verify --all", result => result.ExitCode == 0);
        await _cluster.SuperviseAsync(until: settled);
        await settled;
        Assert.Equal("2", (await http.SendAsync(HttpMethod.Post, "/count")).Body);
    });

    public void Dispose() => _cluster.Dispose();

    private async Task AwaitRecoveryAsync()
    {
        await _cluster.UntilAsync("backlog --keyspace fuses", list => list.Output.AsSpan().Count("has killed or hung") == 1);
        await _cluster.AwaitHealthAsync(1, 2, 3);
        await _cluster.RunAsync("verify --all").SucceedsAsync();
    }
}
