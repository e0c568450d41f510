using System.Data.Common;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Configuration;
using Akka.Persistence.Hosting;
using Akka.Persistence.Query;
using Microsoft.Data.Sqlite;

namespace Actors.Application.Tests.Durable;

internal sealed record Shelved(string Book, string? Text);

internal sealed record TextsOf(string Book) : IQuery<string[]>;

/// <summary>The lines of each notebook.</summary>
internal sealed class Shelf : StateMachine<Shelved, bool>, IProjection<Notebook, Shelved>, IAnswers<TextsOf, string[]>
{
    public Shelved CommandOf(ProjectedEvent change) =>
        new(change.EntityId, change.Event is EntityErased ? null : ((Jotted)change.Event).Text);

    public string[] Answer(TextsOf query) => [.. List<string>(query.Book)];

    protected override bool Apply(Shelved command)
    {
        if (command.Text is null)
            List<string>(command.Book).Clear();
        else
            List<string>(command.Book).Add(command.Text);
        return true;
    }
}

/// <summary>Projections with a typed source, and those of earlier releases beside them.</summary>
[Gate]
public sealed class EntityProjectionTests : NotebookTest
{
    private List<string> Typed => [.. Knobs.Seen.OfType<ProjectedEvent>().Select(TextOf).Distinct()];

    [Fact]
    public async Task A_projection_gets_the_id_the_time_and_the_context_of_only_its_own_entities()
    {
        await StartAsync(app => app.AddEntity<Archive>("archives").AddProjection<Watcher>("typed"));
        var before = DateTimeOffset.UtcNow;

        await App.Get<Entities<Archive>>()["x"].Ask(new Script("record foreign"));

        // A projection that has not begun yet would get only the mark.
        foreach (var step in new[] { "record a", "erase" })
        {
            using (CallerContext.Of("user", "eve").Enter())
                await RunAsync(step, "a|b");
            await Book("a|b").WaitForProjectionAsync("typed", DiaryApp.Patience);
        }

        Assert.Equal(["a|b 1 a", "a|b 2 erased"], Typed);
        Assert.Equal(["eve", null], Knobs.Seen.OfType<ProjectedEvent>().Take(2).Select(change => change.Context["user"]));
        Assert.All(Knobs.Seen.OfType<ProjectedEvent>(), change => Assert.InRange(change.Time, before, DateTimeOffset.UtcNow));
    }

    [Fact]
    public async Task A_paused_projection_hears_of_the_erasure_in_order_and_a_rebuild_sees_only_the_mark()
    {
        await StartAsync(app => app.AddProjection<Watcher>("typed").AddProjection<Released>("released"));
        await RunAsync("record a");
        await CatchUpAsync();
        await Task.WhenAll(App.System.GetProjections().PauseAsync("typed"), App.System.GetProjections().PauseAsync("released"));

        await RunAsync("record b; erase; record c");
        await Task.WhenAll(App.System.GetProjections().ResumeAsync("typed"), App.System.GetProjections().ResumeAsync("released"));
        await CatchUpAsync();

        Assert.Equal(["ann 1 a", "ann 2 b", "ann 3 erased", "ann 4 c"], Typed);
        Assert.Equal(["a", "b", "c"], Knobs.Seen.OfType<Jotted>().Select(line => line.Text).Distinct());
        await Admin.PurgeAsync();
        Knobs.Seen.Clear();
        await App.System.GetProjections().RebuildWithMessagesAsync("typed");
        await Eventually.TrueAsync("it is rebuilt", () => Typed.Contains("ann 4 c"));
        Assert.Equal(["ann 3 erased", "ann 4 c"], Typed);

        Task CatchUpAsync() => Task.WhenAll(
            Book().WaitForProjectionAsync("typed", DiaryApp.Patience), Book().WaitForProjectionAsync("released", DiaryApp.Patience));
    }

    [Fact]
    public async Task A_projection_and_a_list_leave_out_a_class_whose_persistence_ids_begin_like_their_own()
    {
        await StartAsync(app => app.AddEntity<Page>("pages").AddProjection<Watcher>("typed"));
        var page = App.Get<Entities<Page>>()["9"];
        await page.Ask(new Script("record foreign"));
        await page.Ask(new Script("erase"));

        await RunAsync("record own", "page-8");
        await Book("page-8").WaitForProjectionAsync("typed", DiaryApp.Patience);

        Assert.Equal(["page-8 1 own"], Typed);
        Assert.Equal(["page-8"], await ListAsync("books"));
        Assert.Equal(["9"], await ListAsync("pages"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => page.WaitForProjectionAsync("typed", DiaryApp.Patience));

        // The journal still knows the owner when the program lacks that class.
        Knobs = new Knobs();
        await StartAsync(app => app.AddProjection<Watcher>("second"));
        await Book("page-8").WaitForProjectionAsync("second", DiaryApp.Patience);
        Assert.Equal(["page-8 1 own"], Typed);

        async Task<IEnumerable<string>> ListAsync(string type)
        {
            var view = HostParts.Of(App.System).EntityViews.Find(Group)!;
            return (await view.ListAsync(type, prefix: "", after: "", limit: 10, default)).Entities.Select(entity => entity.Id);
        }
    }

    [Fact]
    public async Task A_wait_for_a_projection_of_another_class_or_journal_throws()
    {
        var other = new ReplicatedJournalOptions(isDefaultPlugin: false, "other");
        await StartAsync(app => app.AddEntity<Archive>("archives")
            .ConfigureAkka(akka => akka.WithJournal(other))
            .AddProjection<OfArchives>("archived").AddProjection<Released>("elsewhere", Source.All.In(other.PluginId)));
        await RunAsync("record a; archive x record b");

        Assert.Contains("does not read this entity, which is of another class", await RefusalAsync("archived"));
        Assert.Contains("does not read this entity, which is in another journal", await RefusalAsync("elsewhere"));

        async Task<string> RefusalAsync(string name) =>
            (await Assert.ThrowsAsync<InvalidOperationException>(() => Book().WaitForProjectionAsync(name, DiaryApp.Patience))).Message;
    }

    [Fact]
    public async Task Erased_events_and_deleted_events_of_another_class_stop_no_projection()
    {
        Hocon = "akka.persistence.journal.replicated.keep-deleted-events = 0";
        await StartAsync(app => app.AddEntity<Archive>("archives").AddProjection<Shelf>("shelf"));
        await RunAsync("record a");
        await Book().WaitForProjectionAsync("shelf", DiaryApp.Patience);
        var admin = App.System.GetProjections();
        await admin.PauseAsync("shelf");
        await RunAsync("record b; erase; record c");
        await App.Get<Entities<Archive>>()["x"].Ask(new Script("record foreign"));
        await Journal.Unchecked[0].DeleteAsync("archives|x", 1);

        foreach (var order in new[] { admin.ResumeAsync, admin.RebuildAsync })
        {
            await order("shelf", default);
            await Book().WaitForProjectionAsync("shelf", DiaryApp.Patience);
            Assert.Equal(["c"], await App.Get<TypedGroup<Shelved, bool>>().QueryAsync(new TextsOf("ann")));
            Assert.False((await admin.StatusAsync("shelf")).Slices[0].HasMissedEvents);
        }
    }

    [Fact]
    public async Task A_state_machine_and_a_database_forget_an_erased_entity()
    {
        await using var keeper = await Table.Database.OpenConnectionAsync();
        await Table.RunAsync(keeper, "CREATE TABLE books (id text)");
        await StartAsync(app => app.AddProjection<Shelf>("shelf").AddProjection<Table>("table"));
        await RunAsync("record a", "bob");

        await RunAsync("record b; erase");
        await Book().WaitForProjectionAsync("shelf", DiaryApp.Patience);
        await Book().WaitForProjectionAsync("table", DiaryApp.Patience);

        Assert.Empty(await App.Get<TypedGroup<Shelved, bool>>().QueryAsync(new TextsOf("ann")));
        Assert.Equal(["a"], await App.Get<TypedGroup<Shelved, bool>>().QueryAsync(new TextsOf("bob")));
        Assert.Equal("bob", await Table.RunAsync(keeper, "SELECT group_concat(id) FROM books"));
    }

    [Fact]
    public async Task In_a_roll_out_the_earlier_version_of_a_projection_leaves_an_erasure_to_the_next_one()
    {
        await using var cluster = new MixedCluster { Service = Knobs };
        var old = await cluster.StartNodeAsync(app => app.AddEntity<Notebook>("books", shards: 1).AddProjection<Released>("list"));
        var book = old.Get<Entities<Notebook>>()["ann"];
        await book.Ask(new Script("record a"));
        await book.WaitForProjectionAsync("list", DiaryApp.Patience);
        await cluster.StartClientAsync(app => app.AddEntity<Notebook>("books", shards: 1).AddProjection<Watcher>("list"));
        await Eventually.TrueAsync("the node knows it", () => old.Cluster.State.Members.Count == 2);

        await book.Ask(new Script("erase"));

        await Eventually.TrueAsync("the next version has heard of it", () => Typed is ["ann 2 erased"]);
    }

    [Theory]
    [InlineData(true, "an erasure has no tag")]
    [InlineData(false, "call AddEntity<Archive>(name)")]
    public async Task A_projection_that_would_miss_erasures_is_refused(bool hasTag, string advice)
    {
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(app =>
            _ = hasTag ? app.AddProjection<Watcher>("typed", Source.Tag("tagged")) : app.AddProjection<OfArchives>("typed")));

        Assert.Contains(advice, refusal.Message);
    }

    private static string TextOf(ProjectedEvent change) =>
        $"{change.EntityId} {change.Number} {(change.Event is EntityErased ? "erased" : ((Jotted)change.Event).Text)}";

    [PersistenceId("book-page-{id}")]
    private sealed class Page(Knobs knobs, IServiceProvider services) : Notebook(knobs, services);

    private sealed class Watcher(Knobs knobs) : AtLeastOnceProjection<Notebook>
    {
        protected override Task HandleAsync(ProjectedEvent change, CancellationToken cancellation)
        {
            Assert.True(change.Event is Jotted or EntityErased);
            knobs.Seen.Enqueue(change);
            return Task.CompletedTask;
        }
    }

    [KeepsNoPersonalData]
    private sealed class OfArchives : AtLeastOnceProjection<Archive>
    {
        protected override Task HandleAsync(ProjectedEvent change, CancellationToken cancellation) => Task.CompletedTask;
    }

    [KeepsNoPersonalData]
    private sealed class Released(Knobs knobs) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            knobs.Seen.Enqueue((Jotted)envelope.Event);
            return Task.CompletedTask;
        }
    }

    private sealed class Table() : DatabaseProjection<Notebook>(Database)
    {
        public static DbDataSource Database { get; } =
            SqliteFactory.Instance.CreateDataSource("Data Source=books;Mode=Memory;Cache=Shared");

        public static async Task<object?> RunAsync(DbConnection connection, string sql, DbTransaction? transaction = null)
        {
            await using var command = connection.CreateCommand();
            command.Transaction = transaction;
#pragma warning disable CA2100      // the texts are the test's own
            command.CommandText = sql;
#pragma warning restore CA2100
            return await command.ExecuteScalarAsync();
        }

        protected override async Task HandleAsync(
            IReadOnlyList<ProjectedEvent> changes, DbTransaction transaction, CancellationToken cancellation)
        {
            foreach (var (id, change) in changes)
            {
                var sql = change is EntityErased ? $"DELETE FROM books WHERE id = '{id}'" : $"INSERT INTO books VALUES ('{id}')";
                await RunAsync(transaction.Connection!, sql, transaction);
            }
        }

        protected override Task ClearAsync(DbTransaction transaction, CancellationToken cancellation) => Task.CompletedTask;
    }
}
