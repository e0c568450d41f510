using System.Net.ServerSentEvents;
using System.Text.Json;
using Actors.Hosting.Http;
using Actors.Replication.KeyValue;

namespace Actors.Tests.HttpHostingTests;

/// <summary>A client copies keys: it scans them, and then watches after the position of the first page.</summary>
public sealed class ScanPositionTests
{
    [Fact]
    public async Task A_watch_after_the_position_of_a_scan_has_each_later_write_also_across_a_split()
    {
        await using var node = new WebNode
        {
            Replication = options => options.AddKeyspace("k", () => new KeyValueMachine(), keyspace => keyspace with { Shards = 2 }),
        };
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");
        (string Path, string Prefix)[] scans = [("/v1/groups/default", ""), ("/v1/keyspaces/k", ""), ("/v1/keyspaces/k", "ann/")];
        string[] keys = ["ann/1", "ann/2", "bob/1", "cy/1", "dee/1", "eve/1"];
        await PutAllAsync("old");

        var pages = await Task.WhenAll(scans.Select(scan => GetAsync($"{scan.Path}/keys?prefix={scan.Prefix}&limit=1")));
        (await node.SendAsync("POST /v1/keyspaces/k/shards/k.s1/split")).EnsureSuccessStatusCode();
        await PutAllAsync("new");

        foreach (var ((path, prefix), page) in scans.Zip(pages))
        {
            var expected = keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).Select(key => $"{key}=new").ToList();
            var changes = await WatchAsync($"{path}/watch?prefix={prefix}&after={page.GetProperty("position")}", expected.Count);

            Assert.Equal(expected, changes.Order(StringComparer.Ordinal));
            Assert.False((await GetAsync(page.GetProperty("next").GetString()!)).TryGetProperty("position", out _));
            Assert.False((await GetAsync($"{path}/keys?prefix={prefix}&read=stale")).TryGetProperty("position", out _));
        }

        async Task PutAllAsync(string value)
        {
            foreach (var path in scans.Select(scan => scan.Path).Distinct())
            {
                foreach (var key in keys)
                    (await node.SendAsync($"PUT {path}/keys/{key}", value)).EnsureSuccessStatusCode();
            }
        }

        async Task<JsonElement> GetAsync(string path) =>
            JsonElement.Parse(await (await node.SendAsync($"GET {path}")).EnsureSuccessStatusCode().Content.ReadAsStringAsync());

        async Task<List<string>> WatchAsync(string path, int count)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            using var answer = (await node.SendAsync($"GET {path}")).EnsureSuccessStatusCode();
            return await SseParser.Create(await answer.Content.ReadAsStreamAsync()).EnumerateAsync(limit.Token)
                .Select(item => JsonElement.Parse(item.Data))
                .Select(change => $"{change.GetProperty("key")}={change.GetProperty("value")}")
                .Take(count).ToListAsync();
        }
    }
}
