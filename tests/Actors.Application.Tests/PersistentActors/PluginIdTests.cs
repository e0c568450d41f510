using Actors.Membership;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace Actors.Application.Tests;

/// <summary>A second plugin id, as an application has it for another tenant.</summary>
public sealed class PluginIdTests : JournalNode
{
    private const string Journal = "class = \"Actors.Persistence.ReplicatedJournal, Actors.Application\"";
    private const string Store = "class = \"Actors.Persistence.ReplicatedSnapshotStore, Actors.Application\"";

    private static readonly JournalPlugins First = JournalPlugins.Replicated;
    private static readonly JournalPlugins Second = new("akka.persistence.journal.b", "akka.persistence.snapshot-store.b");

    private ReplicatedReadJournal SecondQueries => PersistenceQuery.Get(Sys).ReadJournalFor<ReplicatedReadJournal>("queries-b");

    [Fact, Gate]
    public async Task In_a_new_journal_each_id_has_its_own_events_snapshots_and_queries()
    {
        await StartAsync(settings: Tenant());
        var live = TextsAsync(SecondQueries.AllEvents(Offset.NoOffset()).Take(1));
        Assert.Equal("", await RecoverAsync(Second));
        await WriteAsync(First, "invoice", 1, 2, "a");
        await Client(First).SaveIfNewerAsync(new SelectedSnapshot(new SnapshotMetadata("invoice", 1, DateTime.UtcNow), "state"));
        Assert.Equal("", await RecoverAsync(Second));
        await WriteAsync(Second, "invoice", 1, 1, "b");
        Assert.Equal("b 1", await live);

        await StartAsync(settings: Tenant());
        Assert.Equal(("state, a 1, a 2", "b 1"), (await RecoverAsync(First), await RecoverAsync(Second)));
        Assert.Equal(["persistence", "persistence.b"], Replication.Groups.Select(group => group.Value));
    }

    [Fact, Gate]
    public async Task In_a_journal_of_an_earlier_version_ids_share_until_one_gets_a_group_and_a_copy()
    {
        await StartAsync(settings: Tenant());
        await new JournalClient(Replication.Group(new GroupId("persistence")), TimeProvider.System, Limit).FoundAsync(groups: 1);
        await WriteAsync(Second, "invoice", 1, 2, "b");
        await Client(Second).SaveIfNewerAsync(new SelectedSnapshot(new SnapshotMetadata("invoice", 1, DateTime.UtcNow), "state"));

        await StartAsync(settings: $"{Tenant()}\n{Warnings.Settings}");
        Assert.Equal(("state, b 1, b 2", "state, b 1, b 2"), (await RecoverAsync(First), await RecoverAsync(Second)));
        Assert.Equal(["persistence"], Replication.Groups.Select(group => group.Value));
        await Eventually.TrueAsync("the node warns", () => Warnings.Of(Sys).Any(line => line.Contains(Second.Journal)));
        Assert.Single(Warnings.Of(Sys), line => line.Contains("share the events"));

        await StartAsync(settings: Tenant("group = b, groups = 2"));
        Assert.Equal("", await RecoverAsync(Second));
        Assert.Equal(new CopyCounts(1, 2, 1), await JournalCopy.CopyAsync(Sys, Source.Single("invoice"), First, Second));
        await WriteAsync(First, "invoice", 3, 1, "a");
        Assert.Equal(("state, b 1, b 2, a 3", "state, b 1, b 2"), (await RecoverAsync(First), await RecoverAsync(Second)));
        Assert.Equal(["b", "b-2", "persistence"], Replication.Groups.Select(group => group.Value));
    }

    [Fact, Gate]
    public async Task The_backup_of_one_id_can_be_restored_alone()
    {
        var own = new GroupId("persistence.b");
        using var backup = new MemoryStream();
        await StartAsync(settings: Tenant());
        await WriteAsync(Second, "invoice", 1, 1, "b");
        await Replication.BackupAsync(own, backup, default);

        await StartAsync(settings: Tenant(), data: "new");
        Assert.Equal("", await RecoverAsync(Second));
        await Eventually.TrueAsync("the id's group has started", () => Replication.Groups.Contains(own));
        backup.Position = 0;
        await Replication.RestoreAsync(own, backup, default);

        Assert.Equal("b 1", await RecoverAsync(Second));
    }

    [Theory]
    [InlineData("akka.persistence.journal.replicated", "persistence")]
    [InlineData("akka.persistence.snapshot-store.replicated", "persistence")]
    [InlineData("akka.persistence.snapshot-store.sharding", "persistence.sharding")]
    [InlineData("akka.persistence.journal.Tenant", "persistence.1060da1dd8df7cff")]
    [InlineData("shop.journal", "persistence.92b89087b12d95cf")]
    public void The_group_of_an_id_never_changes(string id, string group) => Assert.Equal(group, new PluginSettings("a = 1").GroupOf(id));

    [Fact]
    public void Plugins_are_found_at_every_path_and_in_fallbacks()
    {
        var config = ConfigurationFactory.ParseString($"shop.journal {{ {Journal} }}\nother.class = Other\nlist = [1]")
            .WithFallback($"other {{ {Journal} }}\nakka.persistence.snapshot-store.b {{ {Store} }}");

        Assert.Equal(["akka.persistence.snapshot-store.b", "shop.journal"], new PluginSettings(config).Ids);
    }

    [Theory]
    [InlineData("group = Upper", "", "a.group = Upper is refused")]
    [InlineData("group = leases", "", "a.group = leases is refused")]
    [InlineData("group = actors.directory", "", "a.group = actors.directory is refused")]
    [InlineData("group = g, groups = 2", "group = g, groups = 3", "a.groups and b.groups must be equal")]
    public void Wrong_settings_of_a_group_are_refused(string one, string other, string message)
    {
        var settings = new PluginSettings($"a {{ {Journal}, {one} }}\nb {{ {Journal}\n{other} }}");

        var refusal = Assert.Throws<ConfigurationException>(() => settings.NamesOf(settings.GroupOf("a")));

        Assert.StartsWith(message, refusal.Message, StringComparison.Ordinal);
    }

    private static string Tenant(string more = "") => $$"""
        {{Second.Journal}} {
          {{Journal}}
          {{more}}
        }
        {{Second.SnapshotStore}} { {{Store}} }
        queries-b { class = "Actors.Persistence.ReplicatedReadJournalProvider, Actors.Application", write-plugin = {{Second.Journal}} }
        """;

    private async Task<string> RecoverAsync(JournalPlugins plugins)
    {
        var snapshot = await Client(plugins).LoadSnapshotAsync("invoice");
        var (events, _) = await Client(plugins).ReplayAsync("invoice", 1, long.MaxValue, long.MaxValue);
        return string.Join(", ", events.Select(item => item.Payload).Prepend(snapshot?.Snapshot).OfType<string>());
    }
}
