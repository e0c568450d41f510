using System.IO.Compression;
using System.Text.Json;
using Actors.Hosting.Http;
using Actors.Replication.KeyValue;
using Actors.Tests.NodeTests;
using Actors.Tests.StorageTests;

namespace Actors.Tests.HttpHostingTests;

/// <summary>The routes and commands for the backups of a cluster.</summary>
public sealed class BackupsApiTests : IAsyncLifetime, IDisposable
{
    private const string Runs = "/v1/backups/runs";
    private const string LentCheck = """{"kind":"check","lent":{"label":"tape"}}""";

    private readonly TemporaryFolder _folder = new();
    private WebNode? _node;

    private WebNode Node => _node!;

    private string Root => _folder.Root;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("backup", "give one of --all")]
    [InlineData("backup --all --group a", "give one of --all")]
    [InlineData("backup --all folder", "name a folder with --to")]
    [InlineData("backup --all --skip", "'--skip' is not an option")]
    [InlineData("backup --all --keep 14", "is not a duration")]
    [InlineData("backup --all --key-file key", "need --to")]
    [InlineData("backup --all --to folder --key-file missing", "does not exist")]
    [InlineData("backup --all --to file:///folder", "write a folder, or")]
    [InlineData("restore a b", "several files need --keyspace")]
    [InlineData("restore a --as b", "--as is not for a backup file")]
    [InlineData("restore --keyspace k missing", "no such file")]
    public async Task A_wrong_command_is_refused_before_a_node_is_asked(string line, string reason)
    {
        _node = new WebNode();
        Assert.Contains(reason, Assert.Single((await RunAsync(line, 2)).TrimEnd().Split('\n')));
    }

    [Fact, Gate]
    public async Task Commands_without_a_target_use_that_of_the_settings()
    {
        await StartAsync();
        Assert.Contains("has no backup of everything", await RunAsync($"restore --all --from {Root}", 1));
        await RunAsync("put a old");
        var id = (await RunAsync("backup --all")).Split('\n')[0];
        await RunAsync("put a new");
        await RunAsync("backup --group default");

        Assert.Contains($"the last good backup, {id}, is ", await RunAsync("status"));
        var metrics = await (await _node!.SendAsync("GET /metrics")).Content.ReadAsStringAsync();
        Assert.Matches(@"(?m)^actors_backup_age_seconds\{.*node=.b1.\} \d", metrics);
        Assert.Equal(id, (await JsonAsync("GET /v1/backups/status")).GetProperty("lastGoodId").GetString());
        Assert.Equal(await RunAsync($"backups list {Root}/own --json"), await RunAsync("backups list --json"));
        Assert.Contains($"{id}  good", await RunAsync("backups check"));
        Assert.Contains("has keys", await RunAsync("restore --all", 1));
        Assert.Contains("warning: ", await RunAsync($"restore --group default --as earlier --backup {id}"));
        Assert.Equal("old", (await RunAsync("get a --group earlier")).TrimEnd());
    }

    [Fact, Gate]
    public async Task A_lent_folder_is_encrypted_pruned_and_checked()
    {
        await StartAsync();
        await File.WriteAllTextAsync($"{Root}/key", new string('k', 32));
        var target = $"{Root}/lent --key-file {Root}/key";
        foreach (var value in (string[])["old", "new"])
        {
            await RunAsync($"put a {value}");
            Assert.DoesNotContain("warning", await RunAsync($"backup --all --keep 0.001s --to {target}"));
        }

        var files = Directory.GetFiles($"{Root}/lent", "*", SearchOption.AllDirectories);
        Assert.Equal(2, files.Length);
        Assert.Contains("give its key", await RunAsync($"restore --group default --as copy --from {Root}/lent", 1));
        await RunAsync($"restore --group default --as copy --from {target}");
        Assert.Equal("new", (await RunAsync("get a --group copy")).TrimEnd());

        File.Delete(files.Single(file => !Path.HasExtension(file)));
        Assert.Contains("lacks the chunk", await RunAsync($"backups check {target}", 1));
        Assert.Contains("lacks the chunk", await RunAsync($"restore --group default --as other --from {target}", 1));
        Assert.Contains("does not exist", await RunAsync($"backup --all --to {Root}/not/mounted", 3));
        Assert.DoesNotContain(Node.Lines, line => line.Contains("/requests", StringComparison.Ordinal));
    }

    [Fact, Gate]
    public async Task A_backup_repairs_the_bad_chunks_of_a_lent_folder_and_uploads_no_good_one_again()
    {
        await StartAsync();
        await File.WriteAllTextAsync($"{Root}/key", new string('k', 32));
        var target = $"{Root}/lent --key-file {Root}/key";
        await RunAsync("put a 1");
        await RunAsync($"backup --all --to {target}");
        var chunk = Directory.GetFiles($"{Root}/lent", "*", SearchOption.AllDirectories).Single(file => !Path.HasExtension(file));
        var whole = await File.ReadAllBytesAsync(chunk);

        await File.WriteAllBytesAsync(chunk, whole[..^1]);
        await RunAsync($"backup --all --to {target}");
        await RunAsync($"backups check {target}");

        await File.WriteAllBytesAsync(chunk, new byte[whole.Length]);
        Assert.Contains("no new backup uses that chunk", await RunAsync($"backups check {target}", 1));
        await RunAsync($"backup --all --to {target}");
        await RunAsync($"backups check {target}");

        var repaired = await File.ReadAllBytesAsync(chunk);
        await RunAsync($"backup --all --to {target}");
        Assert.Equal(repaired, await File.ReadAllBytesAsync(chunk));        // each upload has another nonce
    }

    [Fact, Gate]
    public async Task A_replaced_key_acts_without_a_restart_and_the_old_one_opens_the_earlier_backups()
    {
        var key = Path.Combine(Root, "backup.key");
        await File.WriteAllTextAsync(key, new string('a', 32));
        await StartAsync(key);
        await RunAsync("put a old");
        var earlier = (await RunAsync("backup --all")).Split('\n')[0].Trim();

        File.Move(key, $"{Root}/saved");
        Assert.Contains("actors.backup.key-file: the key file", await RunAsync("backup --all", 1));
        await File.WriteAllTextAsync(key, new string('b', 32));
        await RunAsync("backup --all");
        Assert.Matches(@"with another key, (\w{8}): .* as backup.key.old-\1\s+\S+  good", await RunAsync("backups check", 1));
        File.Move($"{Root}/saved", $"{key}.old-1");

        await RunAsync("backups check");
        Assert.Matches(@"key (\w{8}); the key is in backup.key.old-1\s+.*with key (?!\1).*backup.key\s", await RunAsync("backups list"));
        foreach (var (name, source) in new[] { ("own", ""), ("lent", $" --from {Root}/own --key-file {key}") })
        {
            var line = await RunAsync($"restore --group default --as {name} --backup {earlier}{source}");
            Assert.Matches($@"from {earlier}, of cluster 'staging' \(\w{{32}}\), as of 2", line);
            Assert.Equal("old", (await RunAsync($"get a --group {name}")).TrimEnd());
        }
    }

    [Fact, Gate]
    public async Task A_lent_target_is_asked_again_after_a_transient_failure()
    {
        await StartAsync();
        var run = await StartRunAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var failure = new StringContent("slow down") { Headers = { { LentTarget.TransientHeader, "true" } } };

        await TakeRequestAsync();
        await http.PutAsync($"{Node.Url}{run}/requests/1?result=failed", failure);

        Assert.StartsWith("2 list ", await TakeRequestAsync());

        async Task<string> TakeRequestAsync()
        {
            while (true)
            {
                if ((await Node.SendAsync($"POST {run}/requests")).Headers.TryGetValues(LentTarget.Header, out var lines))
                    return lines.Single();
                Assert.Equal("running", (await JsonAsync($"GET {run}")).GetProperty("state").GetString());
            }
        }
    }

    [Fact, Gate]
    public async Task A_run_names_no_target_and_ends_by_a_failure_or_a_cancellation()
    {
        await StartAsync();
        string[] wrong =
        [
            "", "null", "{}", """{"kind":"backup"}""", $$"""{"kind":"backup","scope":"all","to":"{{Root}}"}""",
            """{"kind":"backup","scope":"group"}""", """{"kind":"backup","scope":"all","keepSeconds":1e300}""",
            """{"kind":"check","lent":{}}""", """{"kind":"check","lent":{"label":"a","key":"AAAA"}}""",
        ];
        foreach (var body in wrong)
            await (await Node.SendAsync($"POST {Runs}", body)).ProblemAsync(400, "bad-parameter");
        await (await Node.SendAsync($"GET {Runs}/1")).ProblemAsync(404, "run-not-found");

        var runs = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => StartRunAsync()));
        await (await Node.SendAsync($"POST {Runs}", LentCheck)).ProblemAsync(429, "overloaded");
        Assert.Equal("cancelled", (await JsonAsync($"DELETE {runs[0]}")).GetProperty("state").GetString());
        Assert.Matches(@"^1 list \d+ /$", (await Node.SendAsync($"POST {runs[1]}/requests")).Headers.GetValues(LentTarget.Header).Single());
        await (await Node.SendAsync($"PUT {runs[1]}/requests/1?result=missing", "")).ProblemAsync(400, "bad-parameter");
        await Node.SendAsync($"PUT {runs[1]}/requests/1?result=failed", "it is torn");
        Assert.Contains("tape: it is torn", $"{await JsonAsync($"GET {runs[1]}?wait-ms=5000")}");
    }

    [Fact, Gate]
    public async Task The_files_of_all_shards_are_restored_together_but_not_with_a_gap_or_an_overlap()
    {
        await StartAsync();
        var keys = Enumerable.Range(0, 20).ToDictionary(n => $"key{n}", n => new string('x', n * 3200));
        foreach (var (key, value) in keys)
            (await Node.SendAsync($"PUT /v1/keyspaces/k/keys/{key}", value)).EnsureSuccessStatusCode();
        await RunAsync($"backup {Root}/early --group k.s1");
        (await Node.SendAsync("POST /v1/keyspaces/k/shards/k.s1/split")).EnsureSuccessStatusCode();
        var shards = Enumerable.Range(1, 9).Select(n => $"k.s{n}").ToList();        // it began with eight
        foreach (var group in shards.Append("default"))
            await RunAsync($"backup {Root}/{group} --group {group}");
        await using (var packed = new GZipStream(File.Create($"{Root}/k.s2.gz"), CompressionLevel.Fastest))
            await packed.WriteAsync(await File.ReadAllBytesAsync($"{Root}/k.s2"));

        Assert.Contains("to end: name the files of all", await RunAsync($"restore --keyspace a {Root}/k.s1", 2));
        Assert.Contains("no file has the places 0 to", await RunAsync($"restore --keyspace a {Root}/k.s2", 2));
        Assert.Contains("overlap", await RunAsync($"restore --keyspace a {Root}/early {Root}/k.s9", 2));
        Assert.Contains("is no shard", await RunAsync($"restore --keyspace a {Root}/default", 2));
        var others = string.Join(' ', shards.Skip(2).Select(shard => $"{Root}/{shard}"));
        var first = await RunAsync($"restore --keyspace a {Root}/k.s2.gz {Root}/k.s1 {others}");
        var second = await RunAsync($"restore --keyspace b {others} {Root}/k.s1 {Root}/k.s2");

        Assert.Contains("restored 20 keys", first);
        Assert.Equal(first.Split(" from ")[^1], second.Split(" from ")[^1]);
        foreach (var (key, value) in keys)
            Assert.Equal(value, await (await Node.SendAsync($"GET /v1/keyspaces/a/keys/{key}")).TextAsync());
    }

    private async Task StartAsync(string keyFile = "")
    {
        _node = new WebNode
        {
            Name = "b1",
            Replication = options =>
            {
                options.Cluster = "staging";        // a backup has this name, and not that of the actor system
                options.Backup = new() { To = $"{Root}/own", KeyFile = keyFile };
                options.AddKeyspace("k", () => new KeyValueMachine(), keyspace => keyspace with { Shards = 8 });
            },
        };
        await Node.StartWorkerAsync(akka => akka.WithReplicationApi(Node.Port));
        await Node.ReadyAsync("");
    }

    private async Task<string> StartRunAsync() => $"{Runs}/{(await JsonAsync($"POST {Runs}", LentCheck)).GetProperty("id")}";

    private async Task<JsonElement> JsonAsync(string line, string? body = null) =>
        JsonElement.Parse(await (await Node.SendAsync(line, body)).EnsureSuccessStatusCode().Content.ReadAsStringAsync());

    private async Task<string> RunAsync(string line, int exitCode = 0)
    {
        var (code, output, error) = await TestTerminal.RunAsync([.. line.Split(' '), "--at", Node.Url]).WaitAsync(TimeSpan.FromSeconds(90));
        Assert.True(code == exitCode, $"{line}: {code} {error}");
        return output + error;
    }
}
