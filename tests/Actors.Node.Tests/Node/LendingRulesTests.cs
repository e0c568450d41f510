using Actors.Backups;
using Actors.Hosting;
using Actors.Node.Backups;
using Actors.Tests.StorageTests;

namespace Actors.Tests.NodeTests;

/// <summary>What a command lets a node do with its target.</summary>
public sealed class LendingRulesTests : IDisposable
{
    private const string Own = "0123456789abcdef0123456789abcdef";

    private static readonly Manifest Old = Backup(day: 1), Recent = Backup(day: 8), New = Backup(day: 9);

    private readonly TemporaryFolder _folder = new();

    private FolderTarget Folder => new(_folder.Root);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("notes.txt")]
    [InlineData($"{Own}/../notes.txt")]
    [InlineData($"{Own}/backups/notes.json")]
    [InlineData($"{Own}/chunks/0/abc")]
    [InlineData($"{Own}/chunks/..")]
    public async Task A_path_outside_the_layout_is_refused(string path)
    {
        await RefusedAsync(() => Lend(isBackup: false).ReadAsync(path, 10, default));
        await RefusedAsync(() => Lend(isBackup: false).ListAsync(path, default));
        await RefusedAsync(() => Lend().WriteAsync(path, default, default));
    }

    [Fact]
    public async Task A_restore_only_reads_and_sees_no_other_files()
    {
        await SaveAsync(Folder, Old);
        await Folder.WriteAsync("notes.txt", default, default);
        var lent = Lend(isBackup: false);

        Assert.Equal([Own], await lent.ListAsync("", default));
        Assert.NotNull(await lent.ReadAsync(ChunkOf(Old), 10, default));
        await RefusedAsync(() => SaveAsync(lent, New));
        await RefusedAsync(() => lent.DeleteAsync(Old.Path, default));
    }

    [Fact]
    public async Task A_backup_stays_in_one_cluster_and_changes_no_earlier_file()
    {
        await SaveAsync(Folder, Old);
        var lent = Lend();

        await lent.WriteAsync(ChunkOf(Old), new byte[5], default);
        Assert.Single((await Folder.ReadAsync(ChunkOf(Old), 10, default))!);
        await RefusedAsync(() => SaveAsync(lent, Old));
        await RefusedAsync(() => SaveAsync(lent, New with { ClusterId = new string('f', 32) }));
        await SaveAsync(lent, New);
        await RefusedAsync(() => lent.DeleteAsync(Old.Path, default));
        await RefusedAsync(() => lent.DeleteAsync(New.Path, default));
        await lent.DeleteAsync(New.DraftPath, default);
    }

    [Fact]
    public async Task Only_what_has_expired_is_deleted_and_only_after_the_new_backup()
    {
        await SaveAsync(Folder, Old);
        await SaveAsync(Folder, Recent);
        var lent = Lend(keep: TimeSpan.FromDays(3));

        await RefusedAsync(() => lent.DeleteAsync(Old.Path, default));
        await SaveAsync(lent, New);
        await lent.DeleteAsync(Old.Path, default);
        await lent.DeleteAsync(ChunkOf(Old), default);
        foreach (var kept in (string[])[Recent.Path, ChunkOf(Recent), ChunkOf(New)])
            await RefusedAsync(() => lent.DeleteAsync(kept, default));
        Assert.Equal(4, Directory.GetFiles(_folder.Root, "*", SearchOption.AllDirectories).Length);
    }

    private static Manifest Backup(int day) => new($"{day}", Own, DateTimeOffset.UnixEpoch.AddDays(day), 0, "")
    {
        Parts = [new SavedPart("default", "machine", 0, 1) { Chunks = [$"{day:x64}"] }],
    };

    private static string ChunkOf(Manifest backup) => $"{backup.ChunkFolder}/{backup.Chunks.Single()}";

    private static async Task SaveAsync(IBackupTarget target, Manifest backup)
    {
        await target.WriteAsync(ChunkOf(backup), new byte[1], default);
        await target.WriteAsync(backup.Path, backup.Encode(new BackupCipher([])), default);
    }

    private static async Task RefusedAsync(Func<Task> request) =>
        Assert.StartsWith("the command does not let", (await Assert.ThrowsAsync<IOException>(request)).Message);

    private LendingRules Lend(bool isBackup = true, TimeSpan? keep = null) => new(Folder, isBackup, keep);
}
