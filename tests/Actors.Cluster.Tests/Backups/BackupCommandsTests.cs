using Actors.Backups;
using Actors.Hosting;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>The commands for the backups of a cluster on real processes, also on bad days.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class BackupCommandsTests(ITestOutputHelper output) : IDisposable
{
    private const string Keyspace = "actors.keyspaces.k { by = range }";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly Scratch _scratch = new();
    private readonly Random _random = new(1);
    private readonly Dictionary<string, string> _values = [];

    private string Target => _scratch.File("backups");

    private string Increments =>
        $$"""actors.backup { to = "{{Directory.CreateDirectory(Target).FullName.Escaped()}}", increment-every = 1 s }""";

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public Task A_backup_in_a_folder_is_restored_under_another_name() => WithNodeAsync("", async node =>
    {
        await FillAsync(node);
        await node.CommandAsync("backup", "--all", "--to", Target).SucceedsAsync("saved 20 keys");
        await RequireRestorableAsync(node);
        await node.CommandAsync("status").SucceedsAsync(" s old");
        Assert.Matches(@"(?m)^actors_backup_age_seconds\{.*\} \d", await GetAsync(node, "/metrics"));
    });

    [LongFact]
    public Task A_killed_coordinator_ends_the_command_in_one_line_and_another_node_backs_up() =>
        RealCluster.WithAsync(output, async cluster =>
        {
            var (coordinator, other) = (cluster.Nodes[0], cluster.Nodes[1]);
            await FillAsync(other);
            await other.CommandAsync("backup", "--all", "--to", Target).SucceedsAsync();
            await FillAsync(other);
            using var command = await StartSlowBackupAsync(coordinator, other);

            coordinator.Kill();

            Assert.Equal(3, await command.EndAsync(Limit));
            Assert.Equal(
                $"the backup was interrupted: {coordinator.Http.Url} no longer answers; run it again",
                Assert.Single(command.Log.TrimEnd().Split('\n'), line => !line.StartsWith("saving: ", StringComparison.Ordinal)));
            Assert.Single((await other.CommandAsync("backups", "check", Target).SucceedsAsync()).Output.TrimEnd().Split('\n'));
            await other.CommandAsync("backup", "--all", "--to", Target).SucceedsAsync("saved 20 keys");
            await FillAsync(other);
        });

    [LongFact]
    public Task A_killed_or_frozen_command_ends_its_run() => WithNodeAsync("", async node =>
    {
        await FillAsync(node);
        using var killed = await StartSlowBackupAsync(node);
        killed.Kill();
        await node.LoggedAsync("the backup was cancelled, because its client has gone");

        using var frozen = await StartSlowBackupAsync(node);
        frozen.Send(Signal.Stop);
        await node.LoggedAsync("its client was silent for 10 s");
        frozen.Send(Signal.Continue);
        Assert.Equal(3, await frozen.EndAsync(Limit));

        await node.CommandAsync("backup", "--all", "--to", Target).SucceedsAsync();
        await RequireRestorableAsync(node);
    });

    [LongFact]
    public async Task A_full_folder_fails_in_one_line_and_keeps_the_earlier_backup()
    {
        Needs.RootAndMounts();
        using var disk = new SmallDisk(megabytes: 4);
        disk.Mount(Directory.CreateDirectory(Target).FullName);
        await WithNodeAsync("", async node =>
        {
            await FillAsync(node);
            await node.CommandAsync("backup", "--all", "--to", Target).SucceedsAsync();
            Assert.Equal(204, (await node.Http.PutAsync("key0", "later")).Status);
            disk.Fill();

            await node.CommandAsync("backup", "--all", "--to", Target, "--keep", "1s").FailsInOneLineAsync(3, "the disk is full");

            await RequireRestorableAsync(node);
            disk.Free();
            await node.CommandAsync("backup", "--all", "--to", Target).SucceedsAsync();
        });
    }

    [LongFact]
    public async Task The_files_that_the_released_program_wrote_of_a_split_keyspace_are_restored()
    {
        SourceTree.NeedsHistory(ReleasedCommit.Second);
        var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Second);
        string[] shards = ["k.s1", "k.s2"];
        await WithNodeAsync(Keyspace, build: released, test: async node =>
        {
            node.Http.Keys = "/v1/keyspaces/k/keys";
            await FillAsync(node);
            Assert.Equal(200, (await node.Http.SendAsync(HttpMethod.Post, "/v1/keyspaces/k/shards/k.s1/split")).Status);
            foreach (var shard in shards)
            {
                string[] command = [.. released.CommandLine, "backup", shard, "--group", shard, "--at", node.Http.Url];
                await NodeProgram.RunAsync(command, _scratch.Path).SucceedsAsync();
            }
        });
        await WithNodeAsync(Keyspace, async node =>
        {
            await node.CommandAsync(["restore", "--keyspace", "k", .. shards.Select(_scratch.File)]).SucceedsAsync("restored 20 keys");
            await RequireValuesAsync(node, "/v1/keyspaces/k");
        });
    }

    [LongFact]
    public async Task The_last_release_and_this_version_take_turns_on_one_target()
    {
        var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Latest);
        await RealCluster.WithAsync(output, build: released, test: async cluster =>
        {
            var (legacy, node, current) = (cluster.Nodes[0], cluster.Nodes[1], NodeBuild.Current);
            node.Kill();
            node.Start(current);
            await cluster.WholeAsync();
            foreach (var (server, command) in new[] { (legacy, current), (node, released), (legacy, released), (node, current) })
            {
                await FillAsync(server);
                await RunAsync(command, "backup", "--all", "--to", Target, "--at", server.Http.Url);
            }

            Assert.Equal(4, (await RunAsync(released, "backups", "check", Target)).Output.TrimEnd().Split('\n').Length);
            await node.CommandAsync("backup", "--all", "--to", Target, "--keep", "0.001s").SucceedsAsync("uploaded 0.0 kB");
            Assert.Single(Directory.GetFiles(Target, "*.json", SearchOption.AllDirectories));
            await RequireRestorableAsync(node);
        });

        Task<CommandResult> RunAsync(NodeBuild build, params string[] words) =>
            NodeProgram.RunAsync([.. build.CommandLine, .. words], _scratch.Path).SucceedsAsync();
    }

    [Fact]
    public Task The_commands_list_and_check_increments_and_restore_a_time() => WithNodeAsync(Increments, async node =>
    {
        await FillAsync(node);
        var time = await NextPointTimeAsync(node);
        Assert.Equal(204, (await node.Http.PutAsync("key0", "spoiled")).Status);
        await NextPointTimeAsync(node);

        Assert.Contains("restore --time from", (await node.CommandAsync("backups", "list", Target).SucceedsAsync()).Output);
        Assert.Contains(" increments", (await node.CommandAsync("backups", "check").SucceedsAsync()).Output);
        await node.CommandAsync("status").SucceedsAsync("a restore can return to the points from ");
        Assert.Matches(@"(?m)^actors_backup_point_age_seconds\{.*\} \d", await GetAsync(node, "/metrics"));
        string[] restore = ["restore", "--group", "default", "--as", "copy", "--from", Target, "--cluster", "shop", "--time"];
        await node.CommandAsync([.. restore, "2027-01-31 14:06"]).FailsInOneLineAsync(2, "a time and a zone");
        await node.CommandAsync([.. restore, "2020-01-31 14:06Z"]).FailsInOneLineAsync(1, "name a later time, such as ");
        await node.CommandAsync([.. restore, $"{time:O}"]).SucceedsAsync("restored 20 keys");
        await RequireValuesAsync(node, "/v1/groups/copy");
    });

    [LongFact]
    public async Task The_page_shows_the_span_of_the_increments()
    {
        Needs.Chromium();
        await using var browser = await Browser.StartAsync();
        await WithNodeAsync(Increments, async node =>
        {
            await NextPointTimeAsync(node);
            var page = await browser.OpenAsync(node.Http.Url, output);
            await Expect(page.Locator("#backup")).ToContainTextAsync("A restore can return to the points from 20");
            await page.CloseAsync();
        });
    }

    [LongFact]
    public async Task The_page_shows_the_timers_of_a_keyspace_and_the_paused_ones_of_its_restored_copy()
    {
        Needs.Chromium();
        await using var browser = await Browser.StartAsync();
        await WithNodeAsync("actors.keyspaces.k {}", async node =>
        {
            await node.CommandAsync("put", "a", "1", "--ttl", "3600", "--keyspace", "k").SucceedsAsync();
            await node.CommandAsync("backup", "--keyspace", "k", "--to", Target).SucceedsAsync();
            await node.CommandAsync("restore", "--keyspace", "k", "--as", "old", "--from", Target).SucceedsAsync("are paused");
            var page = await browser.OpenAsync(node.Http.Url, output);
            await Expect(page.Locator("#backlogs li")).ToContainTextAsync(["keyspace k: messages 0, timers 1, age 0 s", "paused 1"]);
            await page.CloseAsync();
        });
    }

    [LongFact]
    public async Task The_status_the_metrics_and_the_page_show_a_failing_schedule_and_an_awaited_restore()
    {
        Needs.Chromium();
        await using var browser = await Browser.StartAsync();
        await WithNodeAsync($$"""actors.backup { to = "{{Target.Escaped()}}/shop", every = 2 s }""", async node =>
        {
            await node.LoggedAsync("the scheduled backup has failed");
            var page = await browser.OpenAsync(node.Http.Url, output);
            await Expect(page.Locator("#stuck")).ToContainTextAsync("does not exist");
            await node.CommandAsync("status").SucceedsAsync("no good backup yet\nthe last scheduled backup has failed: ");
            Assert.Matches(@"(?m)^actors_backup_failed\{.*\} 1", await GetAsync(node, "/metrics"));
            Directory.CreateDirectory(Target);
            await Expect(page.Locator("#backup")).ToContainTextAsync("The last good backup is");
            await page.CloseAsync();
        });
        await WithNodeAsync($"actors.restore-from = \"{Target.Escaped()}/mistyped\"", serves: false, test: async node =>
        {
            await node.LoggedAsync("actors.restore-from: ");
            var page = await browser.OpenAsync(node.Http.Url, output);
            await Expect(page.Locator("#health")).ToContainTextAsync("waits for its restore");
            await node.CommandAsync("status").SucceedsAsync("the cluster serves nothing until");
            Assert.Matches(@"(?m)^actors_restore_awaited\{.*\} 1", await GetAsync(node, "/metrics"));
            await node.CommandAsync("restore", "--all", "--from", $"{Target}/shop").SucceedsAsync();
            await Expect(page.Locator("#health")).ToContainTextAsync("The node serves");
        });
    }

    private static async Task<string> GetAsync(RealNode node, string path) => (await node.Http.SendAsync(HttpMethod.Get, path)).Body;

    /// <summary>The time of an increment that has begun after the call.</summary>
    private async Task<DateTimeOffset> NextPointTimeAsync(RealNode node)
    {
        var (now, backups) = (DateTimeOffset.UtcNow, new BackupRepository(new FolderTarget(Target)));
        return (await RealCluster.UntilAsync(
            $"an increment of {node.Http.Url}", async () => (await backups.ListSpansAsync()).FirstOrDefault(span => span.To > now))).To;
    }

    private async Task WithNodeAsync(string settings, Func<RealNode, Task> test, NodeBuild? build = null, bool serves = true)
    {
        await File.WriteAllTextAsync(_scratch.File("common.conf"), $"actors.cluster = shop\n{settings}");
        using var cluster = RealCluster.Stopped(_scratch.File("common.conf"), nodes: 1);
        var node = cluster.Nodes[0];
        await File.AppendAllTextAsync(node.ConfigFile, "\nactors.groups.default.members = [n1]");
        node.Start(build ?? NodeBuild.Current);
        await cluster.PrintingLogsAsync(output, async () =>
        {
            if (serves)
                await node.Http.ReadyAsync();
            await test(node);
        });
    }

    private async Task FillAsync(RealNode node)
    {
        foreach (var key in Enumerable.Range(0, 20).Select(n => $"key{n}"))
            Assert.Equal(204, (await node.Http.PutAsync(key, _values[key] = _random.GetHexString(60_000))).Status);
    }

    /// <summary>Returns when the command has shown its progress.</summary>
    private async Task<LoggedProcess> StartSlowBackupAsync(params RealNode[] nodes)
    {
        var at = string.Join(',', nodes.Select(node => node.Http.Url));
        var command = new LoggedProcess(
            [.. NodeProgram.Built, "backup", "--all", "--to", Target, "--bytes-per-second", "10000", "--at", at],
            _scratch.File($"{_random.Next()}.log"), _scratch.Path);
        command.Start();
        await RealCluster.UntilAsync("a line of the command", () => command.Log.Contains('\n'));
        Assert.Matches(@"^saving: \S+ .B\n", command.Log);      // the state is too small for an estimate
        return command;
    }

    private async Task RequireRestorableAsync(RealNode node)
    {
        await node.CommandAsync("restore", "--group", "default", "--as", "copy", "--from", Target).SucceedsAsync("restored 20 keys");
        await RequireValuesAsync(node, "/v1/groups/copy");
    }

    private async Task RequireValuesAsync(RealNode node, string path)
    {
        foreach (var (key, value) in _values)
            Assert.Equal(value, await GetAsync(node, $"{path}/keys/{key}"));
    }
}
