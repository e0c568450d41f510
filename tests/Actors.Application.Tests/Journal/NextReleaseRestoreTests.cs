using Actors.Backups;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Hosting;
using Akka.Persistence.Query;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Actors.Application.Tests.PluginOptionsTests;

namespace Actors.Application.Tests;

/// <summary>The backup has a journal with three events, and the projection "counts".</summary>
public sealed class NextReleaseRestoreTests : ProjectionNode
{
    private BackupRepository Backups => new(new FolderTarget(Path.Combine(Folder, "backups")));

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_projection_that_the_code_no_longer_has_is_left_out(bool isReplaced)
    {
        await BackUpAsync();
        More = akka => _ = isReplaced ? akka.WithProjectionPart<ItemCount>("next", Source.All) : akka;

        await StartAsync(data: "new");

        await RequireEventsAsync();
        Assert.DoesNotContain(new(Name), Replication.Groups);
        if (isReplaced)
            await CountedAsync("next", 3);
    }

    [Fact, Gate]
    public async Task A_projection_that_starts_late_is_restored()
    {
        await BackUpAsync(before: () => Model(Name).SubmitAsync("add"));
        More = akka => akka.WithActors((system, _) => MissedAsync(system.GetClusterAdmin()))
            .WithProjectionPart<ItemCount>(Name, Source.All);

        await StartAsync(data: "new");

        await RestoredAsync();
        await CountedAsync(Name, 4);

        static Task MissedAsync(IClusterAdmin admin) =>
            Eventually.TrueAsync("the restore has missed the projection", () => admin.BackupStatus.AwaitedRestore.Contains($"'{Name}'"));
    }

    [Fact, Gate]
    public async Task A_renamed_journal_is_refused_until_it_is_mapped_and_a_projection_cannot_be_mapped()
    {
        await BackUpAsync();
        More = akka => akka.WithProjectionPart<ItemCount>("next", Source.All);
        await StartAsync(settings: "akka.persistence.journal.replicated.group = events", data: "new");
        var admin = Sys.GetClusterAdmin();
        await Eventually.TrueAsync("the advice shows", () => admin.BackupStatus.AwaitedRestore.Contains("restore-map { \"persistence\""));
        var map = new Dictionary<string, string> { ["persistence"] = "events", [Name] = "next" };

        Assert.Contains("cannot be mapped", (await Assert.ThrowsAsync<OperationFailedException>(RestoreAsync)).Message);
        map.Remove(Name);
        await RestoreAsync();

        await RequireEventsAsync();

        async Task RestoreAsync()
        {
            await Eventually.TrueAsync("the attempt has ended", () => admin.BackupStatus.Running.Length == 0);
            await admin.RestoreAsync(Backups, new() { Map = map });
        }
    }

    [Fact, Gate]
    public async Task The_copy_of_a_journal_is_shown_beside_the_original_and_a_plugin_can_take_it()
    {
        await BackUpAsync(groups: 2);
        await WriteAsync("a", 4, 1);

        await Sys.GetClusterAdmin().RestoreAsync(Backups, new() { Selection = new(BackupScope.Journal, "persistence"), As = "may-24" });
        await StartAsync(groups: 2);

        var copy = HostParts.Of(Sys).JournalViews.All().Single(view => view.Plugins.Count == 0);
        Assert.Equal(["may-24", "may-24-2"], copy.Groups);
        Assert.Equal("a", (await copy.IdsAsync("", "", 10, onlyWithSkipped: false, default)).Ids.Single().Id);
        More = _ => { };
        await StartAsync(groups: 2, "akka.persistence.journal.replicated.group = may-24");
        await RequireEventsAsync();
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_retires_with_its_state_machine_and_fails_no_backup(bool isKeyspace)
    {
        Options = isKeyspace ? all => all.AddKeyspace("stock", () => new ItemCount()) : all => all.AddGroup("stock", () => new ItemCount());
        await BackUpAsync(before: () =>
            UntilAsync(() => HostParts.Of(Sys).Health.ReadyAsync(), health => health.Status is HealthStatus.Healthy));
        await Sys.GetClusterAdmin().RestoreAsync(Backups, new() { Selection = BackupSelection.Of("stock", isKeyspace), As = "copy" });
        Options = _ => { };

        await StartAsync();

        var admin = Sys.GetClusterAdmin();
        await UntilAsync(() => admin.ExamineAsync(), report => report.Retired.Count(each => each.IsRetired) == 2);
        Assert.Empty((await admin.BackupAsync(Backups, new())).LeftOut);
        await Sys.GetGroupCatalog().DeleteAsync(new("copy", isKeyspace));
        Assert.Equal("stock", (await admin.ExamineAsync()).Retired.Single().Name);
    }

    private async Task BackUpAsync(int groups = 1, Func<Task>? before = null)
    {
        More = akka => akka.WithProjectionPart<ItemCount>(Name, Source.All);
        await StartAsync(groups);
        await WriteAsync("a", 1, 3);
        await CountedAsync(Name, 3);
        await (before?.Invoke() ?? Task.CompletedTask);
        await Sys.GetClusterAdmin().BackupAsync(Backups, new());
        RestoreFrom = Backups.Name;
    }

    private async Task RequireEventsAsync()
    {
        await RestoredAsync();
        Assert.Equal("a 1, a 2, a 3", await TextsAsync(Queries.CurrentAllEvents(Offset.NoOffset())));
    }

    private TypedGroup<string, int> Model(string name) => new(Replication.Group(name));

    private Task<int> CountedAsync(string name, int count) => UntilAsync(() => Model(name).QueryAsync("get"), read => read == count);
}
