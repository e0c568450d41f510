using System.Net;
using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Replication.KeyValue;
using Actors.Tests.BacklogTests;
using Actors.Tests.NodeTests;
using Actors.Tests.StorageTests;
using Actors.Typed;
using Akka.Actor;
using Akka.Hosting;

namespace Actors.Tests.HttpHostingTests;

/// <summary>The manual's restores into a node that serves clients.</summary>
public sealed class RestoreCommandTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly WebNode _node;
    private ActorSystem _system = null!;

    public RestoreCommandTests() => _node = new WebNode
    {
        Replication = options =>
        {
            options.Backup = new() { To = $"{_folder.Root}/backups" };
            options.AddKeyspace("orders", () => new KeyValueMachine(), keyspace => keyspace with { IsSorted = true });
            options.AddKeyspace("diaries", () => new Diary());
            options.AddKeyspace("old-diaries", () => new Diary());
        },
    };

    public async Task InitializeAsync()
    {
        await _node.StartWorkerAsync(akka => akka.WithReplicationApi(_node.Port).WithActors((system, _) => { _system = system; }));
        await _node.ReadyAsync("");
        await RunAsync("put a saved --keyspace orders");
    }

    public Task DisposeAsync() => _node.DisposeAsync().AsTask();

    public void Dispose() => _folder.Dispose();

    [Fact, Gate]
    public async Task A_configured_keyspace_goes_back_to_a_backup_and_its_later_writes_stay_in_a_copy()
    {
        var good = (await RunAsync("backup --all")).Split('\n')[0];
        await RunAsync("delete a --keyspace orders");
        await RunAsync("put b later --keyspace orders");
        Assert.Contains("--replace", await RunAsync("restore --keyspace orders", exitCode: 1));

        await RunAsync("backup --keyspace orders");
        await RunAsync($"restore --keyspace orders --backup {good} --replace");
        await RunAsync("restore --keyspace orders --as orders-damaged");

        Assert.Equal("saved", await RunAsync("get a --keyspace orders"));
        await RunAsync("get b --keyspace orders", exitCode: 1);
        Assert.Equal("later", await RunAsync("get b --keyspace orders-damaged"));
    }

    [Fact, Gate]
    public async Task A_repeated_write_that_the_backup_lacks_is_not_confirmed()
    {
        var saved = await PutAsync("saved");
        var backup = (await RunAsync("backup --all")).Split('\n')[0];
        await PutAsync("lost");
        await RunAsync($"restore --keyspace orders --backup {backup} --replace");

        var (status, body) = await PutAsync("lost");

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Matches("may-be-undone.*a restore may have undone.*\"write\": ?\"unknown\"", body.ReplaceLineEndings(""));
        Assert.Equal(saved, await PutAsync("saved"));

        async Task<(HttpStatusCode, string)> PutAsync(string key)
        {
            using var answer = await _node.SendAsync($"PUT /v1/keyspaces/orders/keys/{key}", "value", ("Idempotency-Key", key));
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
    }

    [Theory, Gate]
    [InlineData("keyspace", "orders")]
    [InlineData("group", "default")]
    public async Task A_node_with_an_unfinished_copy_is_ready_and_the_command_in_the_status_finishes_it(string kind, string name)
    {
        await RunAsync("put a saved");
        await RunAsync("backup --all");
        var admin = _system.GetClusterAdmin();
        var options = new RestoreOptions { Selection = BackupSelection.Of(name, kind is "keyspace"), As = "copy" };
        await Assert.ThrowsAsync<IOException>(() => admin.RestoreAsync(admin.Backups!, options, new Interruption()));

        Assert.Equal(HttpStatusCode.OK, (await _node.SendAsync("GET /healthz/ready")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await _node.SendAsync("GET /healthz/serving")).StatusCode);
        Assert.Contains("'copy' is not saved", await RunAsync("backup --all"));

        await RunAsync((await RunAsync("status")).Split("finish it with 'actors ")[1].Split('\'')[0]);
        Assert.Equal("saved", await RunAsync($"get a --{kind} copy"));
        Assert.DoesNotContain("unfinished", await RunAsync("status"));
    }

    [Fact, Gate]
    public async Task The_run_of_the_backlog_of_a_copy_warns_of_the_live_targets()
    {
        await new TypedKeyspace<string, string>(_system.GetReplication().Keyspace("diaries")).Of("ann").SubmitAsync("emit mail");
        await RunAsync("backup --all");
        await RunAsync("restore --keyspace diaries --as old-diaries");

        Assert.Contains("go to the live targets", await RunAsync("backlog run paused --keyspace old-diaries"));
    }

    [Fact, Gate]
    public async Task A_typed_keyspace_gets_a_copy_that_the_code_does_not_name()
    {
        await DiaryIn("diaries").SubmitAsync("note saved");
        var saved = await DiaryIn("diaries").SubmitAsync("look");
        await RunAsync("backup --all");
        await DiaryIn("diaries").SubmitAsync("note later");

        await RunAsync("restore --keyspace diaries --as yesterday");

        Assert.Contains("saved", saved);
        Assert.Equal(saved, await DiaryIn("yesterday").SubmitAsync("look"));
        await RunAsync("keyspace delete yesterday --yes");

        TypedGroup<string, string> DiaryIn(string name) =>
            new TypedKeyspace<string, string>(_system.GetReplication().Keyspace(name)).Of("ann");
    }

    [Fact]
    public async Task A_restore_of_everything_skips_and_renames_parts()
    {
        await RunAsync("put a saved");
        await RunAsync("backup --all");
        Assert.Contains("write OLD=NEW", await RunAsync("restore --all --map orders", exitCode: 2));

        Assert.Contains("'default' is not restored", await RunAsync("restore --all --skip default --skip stock --map orders=sales"));

        Assert.Equal("saved", await RunAsync("get a --keyspace sales"));
    }

    private async Task<string> RunAsync(string line, int exitCode = 0)
    {
        var (code, output, error) = await TestTerminal.RunAsync([.. line.Split(' '), "--at", _node.Url]);
        Assert.True(code == exitCode, $"{line}: {code} {error}");
        return (output + error).TrimEnd();
    }

    private sealed class Interruption : IProgress<BackupProgress>
    {
        public void Report(BackupProgress value)
        {
            if (value.Step is "restoring")
                throw new IOException("the terminal is closed");
        }
    }
}
