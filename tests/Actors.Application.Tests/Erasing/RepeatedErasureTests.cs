using System.Security.Cryptography;
using Actors.Backups;
using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Application.Tests.Erasing;

/// <summary>A restore repeats the erasures that have followed its point.</summary>
[Gate]
public sealed class RepeatedErasureTests : ErasureTest
{
    private static readonly string[] Ids = ["ann", "bob", "cy"];

    private readonly string _marker = NewMarker();
    private DiaryApp _node = null!;
    private int _clusters;

    private string Backups => Directory.CreateDirectory(Path.Combine(Cluster.Folder, "backups")).FullName;

    [Fact]
    public async Task The_entity_its_timer_and_its_read_model_stay_erased_unless_the_operator_names_it()
    {
        var point = await FillAndBackUpAsync();
        await EraseAsync("ann");
        await EraseAsync("bob");
        Assert.False(IsInFiles("residents|ann", "backups"));

        await StartAsync($"""restore-backup = "{point}", restore-undo-erasures = ["residents|bob"]""");

        Assert.Equal(["", "bob", "cy"], await AddressesAsync());
        Assert.Equal(["bob", "cy"], (await _node.Get<EntityIndex<ByAddress>>().PageAsync(10)).Items.Select(item => item.Id));
        await CatchUpAsync(_node);
        Assert.Equal("", await _node.Get<TypedGroup<Registration, bool>>().QueryAsync(new AddressOf("ann")));
        Assert.Empty((await AdminOf(_node).PurgeAsync()).Remains);
        Assert.False(IsInFiles(_marker, "2"));
        await ResidentAt(_node).Ask(new Relocate("back"));
        Assert.Equal(["back", "bob", "cy"], await AddressesAsync());
    }

    [Fact]
    public async Task A_point_of_the_parent_gets_the_erasures_of_its_child_and_a_later_point_keeps_what_followed_them()
    {
        var first = await FillAndBackUpAsync();
        await StartAsync($"""restore-backup = "{first}" """);
        await EraseAsync("cy");
        await ResidentAt(_node, "cy").Ask(new Relocate("again"));
        var second = await BackUpAsync();

        await StartAsync($"""restore-backup = "{second}" """);
        Assert.Equal(["ann", "bob", "again"], await AddressesAsync());
        await StartAsync($"""restore-backup = "{first}" """);
        Assert.Equal(["ann", "bob", ""], await AddressesAsync());
    }

    [Fact]
    public async Task A_purge_fails_while_a_copy_of_the_journal_has_the_entity()
    {
        await FillAndBackUpAsync();
        await AdminOf(_node).RestoreAsync(AdminOf(_node).Backups!,
            new() { Selection = new(BackupScope.Journal, "persistence"), As = "old" });
        await EraseAsync("ann");

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => AdminOf(_node).PurgeAsync());

        Assert.Contains("the restored copy 'old", failure.Message);
    }

    [Fact]
    public async Task A_name_that_was_not_erased_stops_the_restore()
    {
        var point = await FillAndBackUpAsync();
        await EraseAsync("ann");

        await StartAsync($"""restore-backup = "{point}", restore-undo-erasures = [ann]""");

        await _node.LogsAsync("'ann' was not erased after");
    }

    private async Task StartAsync(string? restore = null)
    {
        var key = Path.Combine(Cluster.Folder, "key");
        if (restore is null)
            await File.WriteAllTextAsync(key, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        else
            await Cluster.StopAsync(_node);
        Hocon = $$"""actors.backup { to = "{{Backups}}", key-file = "{{key}}" }""";
        if (restore is not null)
            Hocon += $"\nactors {{ restore-from = \"{Backups}\", {restore} }}";
        Cluster.MoreSettings = [$"Actors:DataDirectory={Path.Combine(Cluster.Folder, $"{++_clusters}")}"];
        _node = await Cluster.StartNodeAsync(Declare);
    }

    private async Task<string> FillAndBackUpAsync()
    {
        await StartAsync();
        foreach (var id in Ids)
        {
            await ResidentAt(_node, id).Ask(new Relocate(id));
            await CatchUpAsync(_node, id);
        }

        await ResidentAt(_node).Ask(new Relocate(_marker, "timer"));
        return await BackUpAsync();
    }

    private async Task<string> BackUpAsync() => (await AdminOf(_node).BackupAsync(AdminOf(_node).Backups!, new BackupOptions())).Id;

    private async Task EraseAsync(string id)
    {
        await ResidentAt(_node, id).Ask(new ForgetResident());
        await ShowsAsync(_node, "restores", id);
    }

    private Task<string[]> AddressesAsync() =>
        Task.WhenAll(Ids.Select(async id => (await ResidentAt(_node, id).Ask(new Where())).Address));
}
