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

    public void Dispose() => _cluster.Dispose();

    private async Task AwaitRecoveryAsync()
    {
        await _cluster.UntilAsync("backlog --keyspace fuses", list => list.Output.AsSpan().Count("has killed or hung") == 1);
        await _cluster.AwaitHealthAsync(1, 2, 3);
        await _cluster.RunAsync("verify --all").SucceedsAsync();
    }
}
