using System.IO.Hashing;
using System.Text;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Akka;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace Actors.Application.Tests;

/// <summary>Akka.Persistence.Sql is the oracle: after the switch, each recovery and query answers as it did.</summary>
public sealed class ImportOracleTests : SqlNode
{
    private const int Steps = 70;

    private static readonly (string Writes, string Reads)[] TagModes =
        [("TagTable", "TagTable"), ("Csv", "Csv"), ("Both", "Csv"), ("Both", "TagTable")];

    [Theory, Gate]
    [Seeds(2)]
    public Task A_random_history_in_SQLite_is_the_same_after_the_switch(int seed) => CheckAsync(seed);

    [LongTheory]
    [Seeds(24)]
    public Task Many_random_histories_in_SQLite_are_the_same_after_the_switch(int seed) => CheckAsync(seed);

    [LongTheory]
    [Seeds(8)]
    public async Task A_random_history_in_PostgreSQL_is_the_same_after_the_switch(int seed)
    {
        using var server = new Postgres();
        Database = TestDatabase.In(server);
        await CheckAsync(seed);
    }

    [LongTheory]
    [Seeds(8)]
    public async Task A_random_history_in_MariaDB_is_the_same_after_the_switch(int seed)
    {
        using var server = new MariaDb();
        Database = await TestDatabase.InAsync(server);
        await CheckAsync(seed);
    }

    private static string Describe(object? payload) =>
        $"{payload?.GetType().Name} {XxHash32.HashToUInt32(payload as byte[] ?? Encoding.UTF8.GetBytes($"{payload}"))}";

    /// <summary>Eight seeds in a row have each tag mode with each kind of tables.</summary>
    private async Task CheckAsync(int seed)
    {
        var (writes, reads) = TagModes[seed / 2 % TagModes.Length];
        var settings = Database.Hocon(isLegacy: seed % 2 == 0, writes, reads) + $$"""

            akka.persistence.journal.sql {
              replay-filter.mode = off
              event-adapters.split = "{{typeof(RandomHistory.Splitter).AssemblyQualifiedName}}"
              event-adapter-bindings."{{typeof(RandomHistory.Old).AssemblyQualifiedName}}" = split
            }
            """;
        await StartAsync(import: null, settings);
        var end = await WriteDuringImportAsync(seed);
        var before = await AnswersAsync(end);

        await StartAsync(new SqlImportOptions { Switch = true }, settings);
        await ReachAsync(ImportStates.Switched);
        Assert.IsType<ReplicatedReadJournal>(QueriesOf<IReadJournal>());
        foreach (var (expected, actual) in before.Zip(await AnswersAsync(end)))
            Assert.True(expected == actual, $"SQL:     {expected}\njournal: {actual}");
        var verified = await VerifyAsync();
        Assert.Equal((verified.Sql, null), (verified.Journal, verified.Difference));
        await ContinueAsync(end);
    }

    /// <returns>The highest ordering.</returns>
    private async Task<long> WriteDuringImportAsync(int seed)
    {
        var (random, history) = (new Random(seed), new RandomHistory(Sys, Database, new Random(seed)));
        await history.BeginAsync();
        var config = Sys.Settings.Config;
        var sql = new ImportPlan(Database.Source, new SqlImportOptions(), config).Open(config, TimeProvider.System);
        var journal = await TargetAsync();
        await Eventually.TrueAsync("the level rises", async () => (await journal.Client.LayoutAsync()).Level > JournalMachine.SixthLevel);
        for (var (step, token) = (0, 1); step < Steps; token++)
        {
            // The run breaks off wherever it is when the writer has made its steps. Some runs get to their end.
            using var crash = new CancellationTokenSource();
            var run = new ImportRun(sql, journal, token, await new ImportWriter(journal.Client, token).ClaimAsync(switches: false));
            var round = Task.Run(() => run.CatchUpAsync(crash.Token));
            for (var left = random.Next(1, 6); left > 0; left--, step++)
                await history.StepAsync();
            if (random.Next(3) == 0)
                await crash.CancelAsync();
            await ((Task)round).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (!crash.IsCancellationRequested)
                await round;
        }

        await history.SettleAsync();
        return await sql.Events.EndAsync(CancellationToken.None);
    }

    private async Task<List<string>> AnswersAsync(long end)
    {
        List<string> answers = [];
        foreach (var id in RandomHistory.Ids)
        {
            var (events, highest) = await Client(Sql).ReplayAsync(id, 1, long.MaxValue, long.MaxValue);
            var lines =
                events.Select(each => $"{each.SequenceNr} {each.Timestamp} {each.WriterGuid} {each.Manifest} {Describe(each.Payload)}");
            answers.Add($"{id} up to {highest}: {string.Join(", ", lines)}");
            answers.Add($"snapshots of {id}: {await SnapshotsAsync(id)}");

            // In this query, the SQL plugin sends the stored event in place of each adapted one.
            var byId = QueriesOf<ICurrentEventsByPersistenceIdQuery>().CurrentEventsByPersistenceId(id, 0, long.MaxValue);
            answers.Add($"{id}: {await LineAsync(byId, showsAdapted: false)}");
        }

        for (var after = 0L; after <= end; after++)
        {
            var offset = Offset.Sequence(after);
            var queries = RandomHistory.Tags.Select(tag => QueriesOf<ICurrentEventsByTagQuery>().CurrentEventsByTag(tag, offset))
                .Prepend(QueriesOf<ICurrentAllEventsQuery>().CurrentAllEvents(offset));
            answers.AddRange(
                await Task.WhenAll(queries.Select(async (query, index) => $"{index} after {after}: {await LineAsync(query)}")));
        }

        return answers;
    }

    /// <summary>The plugin sorts a page in a subquery, and MariaDB then sends its large rows last.</summary>
    private IEnumerable<EventEnvelope> Mended(IEnumerable<EventEnvelope> events) =>
        Database.Mapping == "mysql" && QueriesOf<IReadJournal>() is not ReplicatedReadJournal ? events.OrderBy(
            each => each.Offset) : events;

    private async Task<string> LineAsync(Source<EventEnvelope, NotUsed> query, bool showsAdapted = true) => string.Join(", ",
        from each in Mended(await AllAsync(query))
        let payload = showsAdapted || (each.Event is string or byte[]) ? Describe(each.Event) : ""
        select $"{((Sequence)each.Offset).Value} {each.PersistenceId} {each.SequenceNr} {each.Timestamp} {payload} "
            + string.Join('+', each.Tags.Order(StringComparer.Ordinal)));

    private async Task<string> SnapshotsAsync(string id)
    {
        var store = Akka.Persistence.Persistence.Instance.Apply(Sys).SnapshotStoreFor(Sql.SnapshotStore);
        List<string> found = [];
        for (var below = long.MaxValue; below > 0;)
        {
            var loaded = await store.Ask<LoadSnapshotResult>(new LoadSnapshot(id, new SnapshotSelectionCriteria(below - 1), below - 1));
            below = loaded.Snapshot?.Metadata.SequenceNr ?? 0;
            found.Add($"{below} {loaded.Snapshot?.Metadata.Timestamp.Ticks} {Describe(loaded.Snapshot?.Snapshot)}");
        }

        return string.Join(", ", found);
    }

    /// <summary>Each id takes a new event, which a reader with the last offset of SQL gets. Then each one can delete all.</summary>
    private async Task ContinueAsync(long end)
    {
        foreach (var id in RandomHistory.Ids)
        {
            var next = (await Client(Sql).ReplayAsync(id, 1, 0, 0)).Highest + 1;
            await Client(Sql).WriteAsync([new Persistent(id, next, id)], after: next - 1);
        }

        var all = QueriesOf<ICurrentAllEventsQuery>();
        Assert.Equal(string.Join(", ", RandomHistory.Ids), await TextsAsync(all.CurrentAllEvents(Offset.Sequence(end))));
        foreach (var id in RandomHistory.Ids)
            await Client(Sql).DeleteEventsAsync(id, long.MaxValue);
        Assert.Empty(await AllAsync(all.CurrentAllEvents(Offset.NoOffset())));
    }
}
