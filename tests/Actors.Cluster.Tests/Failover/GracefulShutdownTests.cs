using System.Collections.Concurrent;
using System.Globalization;

namespace Actors.Cluster.Tests.Failover;

/// <summary>Three processes of <see cref="TallyProgram"/> restart one after the other. Their callers repeat no command.</summary>
public sealed class GracefulShutdownTests(ITestOutputHelper output) : IDisposable
{
    private const int Tallies = 20;

    private static readonly int[] Nodes = [1, 2, 3];
    private static readonly string Application = typeof(TallyProgram).Assembly.Location;

    private readonly TemplateCluster _cluster = new("") { Arguments = ["tally"] };
    private readonly ConcurrentQueue<(int Tally, int Status)> _answers = [];

    [LongFact]
    [Trait("Part", "failover")]
    public Task A_rolling_restart_answers_each_command_that_has_reached_its_entity() => _cluster.WithLogsAsync(output, async () =>
    {
        await _cluster.StartAsync(Application, Nodes);
        await StoredAsync();
        var restart = _cluster.RollOutAsync(Application, Nodes);
        await Task.WhenAll(Nodes.SelectMany(node => Enumerable.Range(0, Tallies).Select(tally => RaiseAsync(node, tally, until: restart))));
        await restart;
        output.WriteLine($"answers by status: {string.Join(' ', _answers.CountBy(answer => answer.Status))}");

        // A region may drop a request during a hand-off. Such a request has reached no entity, so it is not stored.
        var confirmed = Enumerable.Range(0, Tallies).Select(tally => _answers.Count(answer => answer == (tally, 200)));
        Assert.Equal(confirmed, await StoredAsync());
        Assert.DoesNotContain(_answers, answer => answer.Status == TallyProgram.Dropped);
        Assert.DoesNotContain(0, confirmed);
    });

    public void Dispose() => _cluster.Dispose();

    private async Task RaiseAsync(int node, int tally, Task until)
    {
        using var http = new HttpNode(_cluster.UrlOf(node), null);
        while (!until.IsCompleted)
        {
            var status = (await http.SendAsync(HttpMethod.Post, $"/tallies/{tally}")).Status;
            _answers.Enqueue((tally, status));
            if (status != 200)
                await until.EndsWithinAsync(TimeSpan.FromMilliseconds(500));     // the node is down
        }
    }

    private async Task<int[]> StoredAsync()
    {
        using var http = new HttpNode(_cluster.UrlOf(1), null);
        var bodies = await Task.WhenAll(Enumerable.Range(0, Tallies).Select(tally => RealCluster.UntilAsync(
            $"tally {tally} answers",
            async () => await http.SendAsync(HttpMethod.Get, $"/tallies/{tally}") is { Status: 200 } answer ? answer.Body : null)));
        return [.. bodies.Select(body => int.Parse(body, CultureInfo.InvariantCulture))];
    }
}
