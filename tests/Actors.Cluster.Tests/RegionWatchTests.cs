using System.Net.ServerSentEvents;

namespace Actors.Cluster.Tests;

/// <summary>Watches with <c>Actors-Require-Leader</c> in a keyspace whose keys name their region.</summary>
[Collection(nameof(MostlyWaiting))]
public class RegionWatchTests(ITestOutputHelper output)
{
    private const string Users = "/v1/keyspaces/users";

    [LongTheory]
    [InlineData("us", "eu")]
    [InlineData("eu", "us")]
    public Task A_watch_ends_when_its_own_region_is_lost_and_stays_when_another_one_is(string lost, string kept) => RealCluster.WithAsync(
        output,
        async cluster =>
        {
            var node = cluster.Nodes[0].Http;
            foreach (var region in (string[])[lost, kept])
            {
                await RealCluster.UntilAsync(
                    $"{region} takes writes", async () => await PutAsync($"{region}/ann") is { Status: 204 } put ? put : null);
            }

            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            http.DefaultRequestHeaders.Add("Actors-Require-Leader", "true");
            var (ofLost, ofKept) = (await WatchAsync(lost), await WatchAsync(kept));

            cluster.Nodes[2].Kill();

            Assert.Empty(await ofLost.ToListAsync());
            Assert.Equal(204, (await PutAsync($"{kept}/bob")).Status);
            Assert.Contains($"{kept}/bob", (await ofKept.FirstAsync()).Data, StringComparison.Ordinal);

            Task<Answer> PutAsync(string key) => node.SendAsync(HttpMethod.Put, $"{Users}/keys/{key}", "1");

            async Task<IAsyncEnumerable<SseItem<string>>> WatchAsync(string region) =>
                SseParser.Create(await http.GetStreamAsync(new Uri($"{node.Url}{Users}/watch?prefix={region}/")))
                    .EnumerateAsync(limit.Token);
        },
        settings: $$"""
            actors.regions { {{kept}} = [n1, n2], {{lost}} = [n3] }
            actors.keyspaces.users { home = key, copies = 1 }
            """);
}
