using Actors.Application.Tests.Erasing;
using Actors.Backups;
using Actors.Hosting;
using Actors.Replication.Operations;
using Akka.Persistence.Hosting;

namespace Actors.Application.Tests.Moves;

/// <summary>Erasures, restores and rollbacks around a move, on a node with a disk.</summary>
[Gate]
public sealed class MoveOperationTests : ErasureTest
{
    private const string First = "replicated";

    private static readonly string[] Ids = ["ann", "bob", "cy", "dan", "eve", "fay"];

    private DiaryApp? _node;

    private DiaryApp Node => _node!;

    private string Backups => Directory.CreateDirectory(Path.Combine(Cluster.Folder, "backups")).FullName;

    [Fact]
    public async Task A_backup_from_before_two_moves_gets_the_erasures_that_have_followed_each_of_them()
    {
        await StartAsync(First);
        await Task.WhenAll(Ids.Select(id => ResidentAt(Node, id).Ask(new Relocate(id))));
        var point = (await AdminOf(Node).BackupAsync(AdminOf(Node).Backups!, new BackupOptions())).Id;
        await JournalMove.CompleteAsync(Node.System, PluginOf("large"));
        await StartAsync("large");
        await EraseAsync("ann", "bob");
        await JournalMove.CompleteAsync(Node.System, PluginOf("small"));
        await StartAsync("small");
        await EraseAsync("dan", "fay");

        await StartAsync(First, folder: "restored", $$"""actors { restore-from = "{{Backups}}", restore-backup = "{{point}}" }""");

        var addresses = await Task.WhenAll(Ids.Select(async id => (await ResidentAt(Node, id).Ask(new Erasing.Where())).Address));
        Assert.Equal(["", "", "cy", "", "eve", ""], addresses);
    }

    [Fact]
    public async Task A_purge_fails_until_the_target_of_an_unfinished_move_has_the_erasure()
    {
        var marker = NewMarker();
        await StartAsync(First);
        await ResidentAt(Node).Ask(new Relocate(marker));
        await JournalMove.PrepareAsync(Node.System, PluginOf("large"));
        await ResidentAt(Node).Ask(new ForgetResident());

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => AdminOf(Node).PurgeAsync());
        await JournalMove.PrepareAsync(Node.System, PluginOf("large"));

        Assert.Contains("a move has copied an erased entity to 'persistence.large", failure.Message);
        Assert.Empty((await AdminOf(Node).PurgeAsync()).Remains);
        Assert.False(IsInFiles(marker, "data"));
    }

    [Fact]
    public async Task After_the_restore_of_an_older_backup_the_new_journal_serves_only_when_the_move_is_repeated()
    {
        await StartAsync(defaultJournal: null);
        await ResidentAt(Node).Ask(new Relocate("home"));
        var point = (await AdminOf(Node).BackupAsync(AdminOf(Node).Backups!, new BackupOptions())).Id;

        await StartAsync("large", folder: "restored", $$"""actors { restore-from = "{{Backups}}", restore-backup = "{{point}}" }""");

        await Eventually.TrueAsync("the journal is incomplete", async () =>
            $"{(await MixedCluster.HealthAsync(Node, "journal")).Description}".Contains("an incomplete copy of 'persistence'"));
        await JournalMove.CompleteAsync(Node.System, PluginOf("large"));
        Assert.Equal("home", (await ResidentAt(Node).Ask(new Erasing.Where())).Address);
    }

    [Fact]
    public async Task After_a_rollback_nobody_can_delete_the_groups_that_have_the_data()
    {
        await StartAsync(First);
        await ResidentAt(Node).Ask(new Relocate("home"));
        await JournalMove.CompleteAsync(Node.System, PluginOf("large"));

        await StartAsync(defaultJournal: null);

        var catalog = Node.System.GetGroupCatalog();
        await Eventually.TrueAsync("the unused journal retires", async () =>
            await Record.ExceptionAsync(() => catalog.PlanDeletionAsync("persistence.small", isKeyspace: false)) is null);
        foreach (var group in (string[])["persistence.large", "persistence.large-3"])
            await Assert.ThrowsAsync<OperationFailedException>(() => catalog.PlanDeletionAsync(group, isKeyspace: false));
        await StartAsync("large");
        Assert.Equal("home", (await ResidentAt(Node).Ask(new Erasing.Where())).Address);
    }

    private static string PluginOf(string name) => $"akka.persistence.journal.{name}";

    /// <param name="defaultJournal">Null for the release without the other journals.</param>
    private async Task StartAsync(string? defaultJournal, string folder = "data", string restore = "")
    {
        if (_node is not null)
            await Cluster.StopAsync(_node);
        HasProjection = false;
        Hocon = $"actors.backup.to = \"{Backups}\"\n{restore}";
        Cluster.MoreSettings = [$"Actors:DataDirectory={Path.Combine(Cluster.Folder, folder)}"];
        _node = await Cluster.StartNodeAsync(app =>
        {
            Declare(app);
            if (defaultJournal is null)
                return;
            app.ConfigureAkka(akka => akka
                .WithJournalAndSnapshot(JournalOf("large", groups: 4, from: First), SnapshotsOf("large"))
                .WithJournalAndSnapshot(JournalOf("small", groups: 2, from: "large"), SnapshotsOf("small")));
        });

        ReplicatedJournalOptions JournalOf(string name, int groups, string from) =>
            new(name == defaultJournal, name) { Groups = groups, MovesFrom = PluginOf(from) };

        ReplicatedSnapshotOptions SnapshotsOf(string name) => new(name == defaultJournal, name);
    }

    private async Task EraseAsync(params string[] ids)
    {
        foreach (var id in ids)
        {
            await ResidentAt(Node, id).Ask(new ForgetResident());
            await ShowsAsync(Node, "restores", id);
        }
    }
}
