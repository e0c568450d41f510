using Actors.Backups;
using Actors.Hosting;
using Actors.Replication;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Durable;

/// <summary>The rows of entities in backups and purges, on a node with a disk and two journal groups.</summary>
[Gate]
public sealed class EntityRestoreTests : NotebookTest
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actors-entities-");

    private string Backups => _folder.CreateSubdirectory("backups").FullName;

    private BackupRepository Repository => new(new FolderTarget(Backups));

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_new_cluster_continues_the_work_and_keeps_the_receipts_of_a_whole_backup()
    {
        var other = await FillAndBackUpAsync();

        Knobs = new Knobs();
        Node = [.. SettingsIn("second"), $"Actors:RestoreFrom={Backups}"];
        await StartAsync(AddErrands);

        await RequireWorkAsync(other);
    }

    [Fact]
    public async Task A_restore_of_the_journal_to_a_time_pauses_its_work_for_an_operator()
    {
        var other = await FillAndBackUpAsync();
        var options = new RestoreOptions { Selection = new(BackupScope.Journal, Group), Time = DateTimeOffset.UtcNow };
        await RunAsync("record lost");
        await Admin.BackupAsync(Repository, new BackupOptions());

        Knobs = new Knobs();
        Node = SettingsIn("second");
        await StartAsync(AddErrands);
        await Eventually.TrueAsync("the node is ready", async () =>
            (await MixedCluster.HealthAsync(App, "replication")).Status is HealthStatus.Healthy);
        await Admin.RestoreAsync(Repository, options);

        Assert.Equal(3, (await BacklogAsync(BacklogList.Paused)).Count);
        Assert.Empty(await RunAsync(id: other));
        foreach (var group in Journal.Names)
            await Admin.RunBacklogAsync(group, BacklogList.Paused);
        await RequireWorkAsync(other);
    }

    private string[] SettingsIn(string name) => DiaryApp.NodeSettings(0, Ports.Free(1), Path.Combine(_folder.FullName, name));

    private async Task<string> FillAndBackUpAsync()
    {
        Hocon = "akka.persistence.journal.replicated.groups = 2";
        Node = SettingsIn("first");
        Knobs.IsAway = true;
        await StartAsync();
        var other = IdInOtherGroup("book-");
        await RunAsync("record a", token: "one");
        await RunAsync($"send {other} away, record message; emit key record result");
        await RunAsync("soon timer away, record timer", "cy");
        await Eventually.TrueAsync("both are in their inboxes", async () =>
            await BacklogAsync(BacklogList.Messages) is [_, _] both && both.TrueForAll(text => text.Contains("its handler")));
        await Admin.PurgeAsync();
        await Admin.BackupAsync(Repository, new BackupOptions());
        return other;
    }

    private async Task RequireWorkAsync(string other)
    {
        await BecomesAsync(other, "message");
        await BecomesAsync("cy", "timer");
        await BecomesAsync("ann", "a", "result");
        Assert.Equal(["a"], await RunAsync("record a", token: "one"));
        await RunAsync($"send {other} record next");
        await BecomesAsync(other, "message", "next");
    }
}
