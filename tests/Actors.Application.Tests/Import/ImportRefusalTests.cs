using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Akka.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

/// <summary>What an import cannot keep, it refuses with one line, and it does not switch.</summary>
public sealed class ImportRefusalTests : SqlNode
{
    private const string Event = "INSERT INTO journal (deleted, persistence_id, sequence_number, created, message) VALUES";
    private const string Snapshot = "INSERT INTO snapshot (persistence_id, sequence_number, created) VALUES";
    private const string TwoSpellings = "for one, and the journal would take them for two";

    private static readonly SqlImportOptions Switch = new() { Switch = true };

    [Theory, Gate]
    [InlineData($"{Event} (0, 'cart', 1, 1, X'00'), (0, 'Cart', 2, 1, X'00')", TwoSpellings)]
    [InlineData($"{Event} (1, 'Cart', 1, 1, X'00'), (0, 'cart', 2, 1, X'00')", TwoSpellings)]
    [InlineData($"{Event} (0, 'cart', 1, 1, X'00'); {Snapshot} ('Cart', 1, 1)", TwoSpellings)]
    [InlineData($"{Snapshot} ('cart', 1, 1), ('Cart', 2, 1)", TwoSpellings)]
    [InlineData($"{Event} (0, 'cart', 1, 1, X'00'), (0, 'cart', 1, 1, X'01')", "has the same number as the one at offset 1")]
    [InlineData($"{Event} (0, 'cart', 0, 1, X'00')", "numbers and offsets begin at 1")]
    [InlineData($"{Event} (0, '', 1, 1, X'00')", "give it 1 to 1024 bytes")]
    public async Task Rows_that_the_journal_would_read_differently_are_refused(string rows, string refusal)
    {
        await Database.ExecuteAsync($"""
            CREATE TABLE journal (ordering INTEGER PRIMARY KEY, deleted, persistence_id TEXT COLLATE NOCASE, sequence_number, created,
                message, manifest, identifier, writer_uuid);
            CREATE TABLE snapshot (persistence_id TEXT COLLATE NOCASE, sequence_number, created, snapshot, manifest, serializer_id);
            CREATE TABLE tags (ordering_id, tag);
            {rows}
            """);
        await StartAsync(Switch);
        await ShowAsync(refusal);
        Assert.Equal(ImportStates.Switching, Report.State);
    }

    [LongFact]
    public async Task Ids_that_MariaDB_takes_for_one_are_refused()
    {
        using var server = new MariaDb();
        Database = await TestDatabase.InAsync(server);
        await FillAsync("cart", 2);
        await WriteAsync(Sql, "CART ", 3, 1);
        await StartAsync(Switch);
        await ShowAsync(TwoSpellings);
    }

    [LongFact]
    public async Task A_standby_is_copied_but_the_switch_waits_for_its_promotion()
    {
        using var server = new Postgres();
        Database = TestDatabase.In(server);
        await FillAsync("cart", 2);
        server.RestartAsStandby();
        const string NoTables = "akka.persistence { journal.sql.auto-initialize = off, snapshot-store.sql.auto-initialize = off }";
        await StartAsync(new SqlImportOptions(), NoTables);
        await ReachAsync(ImportStates.Ready);
        await StartAsync(Switch);
        await ShowAsync("akka.persistence.journal.sql.connection-string names a read-only standby");
        await StartAsync(Switch, "akka.persistence.journal.sql.connection-string = \"\"");
        await ShowAsync("the data source of the import names a read-only standby");
        Assert.Equal(HealthStatus.Degraded, HostParts.Of(Sys).Imports.CheckHealth().Status);

        await Database.ExecuteAsync("SELECT pg_promote()");
        await ReachAsync(ImportStates.Switched);
    }

    [LongFact]
    public async Task An_import_fails_and_is_not_ready_while_its_database_does_not_answer()
    {
        using var server = new Postgres();
        Database = TestDatabase.In(server);
        Standby = Database.Driver.CreateDataSource($"{server.ConnectionString};Command Timeout=2");
        await FillAsync("cart", 2);
        await StartAsync(new SqlImportOptions());
        await ReachAsync(ImportStates.Ready);
        await using var blocker = await Database.Source.OpenConnectionAsync();
        await TestDatabase.ExecuteAsync(blocker, "BEGIN; LOCK TABLE journal");
        await ShowAsync("fails: the database cannot be read");
        Assert.Equal(ImportStates.Copying, Report.State);

        await TestDatabase.ExecuteAsync(blocker, "ROLLBACK");
        await ReachAsync(ImportStates.Ready);
    }

    [Fact, Gate]
    public async Task A_journal_with_its_own_events_refuses_the_import_and_keeps_serving()
    {
        await FillAsync("cart", 2);
        await WriteAsync(JournalPlugins.Replicated, "own", 1, 1);
        await StartAsync(new SqlImportOptions());
        await WriteAsync(JournalPlugins.Replicated, "own", 2, 1);
        await ShowAsync(SqlImport.NeedsEmptyGroup);
    }

    [Fact, Gate]
    public async Task An_empty_table_does_not_remove_what_was_imported()
    {
        await FillAsync("cart", 2);
        await StartAsync(new SqlImportOptions());
        await Eventually.TrueAsync("the events are copied", () => Report.Events == 2);
        await Database.ExecuteAsync("DELETE FROM journal");
        await StartAsync(Switch);
        await ShowAsync("give the import the same database as before");
    }

    [Fact]
    public void An_import_needs_the_settings_of_the_SQL_plugin() => Assert.Contains(
        "keep WithSqlPersistence", Assert.Throws<ConfigurationException>(
            () => new ImportPlan(Database.Source, Switch, Config.Empty)).Message);

    [Theory, Gate]
    [InlineData("journal.replicated.groups = 2", "use JournalCopy")]
    [InlineData("journal.sql.table-mapping = mine", "table-mapping = mine names no settings")]
    public async Task Settings_that_allow_no_import_fail_the_start(string setting, string refusal)
    {
        var failure = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(Switch, $"akka.persistence.{setting}"));
        Assert.Contains(refusal, failure.Message);
    }
}
