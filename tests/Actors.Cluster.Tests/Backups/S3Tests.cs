using System.Text;
using Actors.Backups;

namespace Actors.Cluster.Tests;

public sealed class S3Tests(S3Server server, ITestOutputHelper output) : IClassFixture<S3Server>
{
    private const string Key = "a key of more than thirty-two bytes";

    [LongFact]
    public async Task A_bucket_keeps_files_below_its_folder()
    {
        using var target = await server.TargetAsync("s3://backups/one/two/");
        using var whole = await server.TargetAsync("s3://backups");

        await Targets.RequireContractAsync(target);

        Assert.Contains("one", await whole.ListAsync("", default));
        Assert.NotNull(await whole.ReadAsync("one/two/a/b.json", 0, default));
    }

    [LongFact]
    public async Task Wrong_credentials_fail_in_one_line()
    {
        using var stranger = await server.TargetAsync("s3://backups", user: "nobody");
        using var mistyped = await server.TargetAsync("s3://backups", secret: "mistyped");

        await Targets.AllFailAsync("the credentials are wrong", stranger);
        await Targets.AllFailAsync("the credentials are wrong", mistyped);
    }

    [LongFact]
    public async Task A_missing_bucket_does_not_look_empty()
    {
        using var target = await server.TargetAsync("s3://missing");

        await Targets.FailsAsync("the bucket 'missing' does not exist", target.ListAsync("", default));
        await Targets.FailsAsync("the bucket 'missing' does not exist", target.ReadAsync("a", 1, default));
        await Assert.ThrowsAnyAsync<IOException>(() => target.WriteAsync("a", new byte[1], default));
    }

    [LongFact]
    public async Task A_listing_has_more_than_one_page_of_files()
    {
        using var target = await server.TargetAsync("s3://backups/many");
        var names = Enumerable.Range(0, 1100).Select(number => $"{number:d4}").ToList();

        await Parallel.ForEachAsync(names, async (name, stop) => await target.WriteAsync($"a/{name}", new byte[1], stop));

        Assert.Equal(names, (await target.ListAsync("a", default)).Order());
    }

    [LongFact]
    public async Task A_target_outlives_a_server_that_hangs_and_goes_away()
    {
        using var target = await server.TargetAsync("s3://backups/away");
        await target.WriteAsync("before", new byte[1], default);

        server.Pause();
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(500));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => target.WriteAsync("a", new byte[8 << 20], limit.Token));
        server.Kill();
        await Targets.AllFailAsync("cannot be reached", target);
        await server.StartAsync();

        await target.WriteAsync("after", new byte[1], default);
        Assert.Equal(["after", "before"], (await target.ListAsync("", default)).Order());
    }

    [LongFact]
    public async Task A_node_makes_encrypted_backups_and_a_new_cluster_starts_from_them()
    {
        using var target = await server.TargetAsync("s3://backups/shop");
        var backups = new BackupRepository(target, Encoding.ASCII.GetBytes(Key));
        var data = Enumerable.Range(0, 100).ToDictionary(number => $"k{number}", number => $"{number}".PadRight(30_000, 'x'));
        await WithNodeAsync($"backup {{ to = \"{target.Name}\", every = 1s }}", async node =>
        {
            foreach (var (key, value) in data)
                Assert.InRange((await node.PutAsync(key, value)).Status, 200, 204);
            var written = DateTimeOffset.UtcNow;
            await RealCluster.UntilAsync(
                "a backup that began after the writes",
                async () => (await backups.ListAsync()).Where(each => each.Time > written).ElementAtOrDefault(1));
        });

        Assert.All(await backups.CheckAsync(), backup => Assert.Equal((true, ""), (backup.IsEncrypted, backup.Damage)));
        await WithNodeAsync($"restore-from = \"{target.Name}\"", async node =>
        {
            foreach (var (key, value) in data)
                Assert.Equal(value, (await node.GetAsync(key)).Body);
        });
    }

    private async Task WithNodeAsync(string settings, Func<HttpNode, Task> test)
    {
        using var folder = new Scratch();
        var port = Ports.FreeInARow(2);
        await File.WriteAllTextAsync(folder.File("key"), Key + "\n");
        await File.WriteAllTextAsync(folder.File("node.conf"), $$"""
            actors {
              cluster = demo, node = n1, data-directory = data, nodes.n1 = "127.0.0.1:{{port}}", http.port = {{port + 1}}
              groups.default { }
              backup { key-file = key, endpoint = "{{server.Endpoint}}" }
              {{settings}}
            }
            """);
        using var node = new LoggedProcess(
            [.. S3Server.WithCredentials, .. NodeProgram.Built, "node", "--config", "node.conf"], folder.File("log"), folder.Path);
        using var http = new HttpNode($"http://127.0.0.1:{port + 1}", null);
        node.Start();
        try
        {
            await http.ReadyAsync();
            await test(http);
        }
        finally
        {
            output.WriteLine(node.Log);
        }
    }
}
