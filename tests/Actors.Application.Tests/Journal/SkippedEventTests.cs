using Actors.Hosting;
using Actors.Membership;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace Actors.Application.Tests;

/// <summary>An application with an event that it cannot read.</summary>
public sealed class SkippedEventTests : JournalNode
{
    private static readonly JournalPlugins Plugins = JournalPlugins.Replicated;

    private JournalView View => Assert.Single(HostParts.Of(Sys).JournalViews.All());

    [Theory, Gate]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Recovery_and_all_queries_pass_over_a_skipped_event_until_the_mark_is_taken_back(int groups)
    {
        await StartAsync(groups);
        await WriteAsync(Plugins, "cart", 1, 1);
        await (await JournalAsync("cart")).WriteAsync("cart", 2, [("no event"u8.ToArray(), ["3"])]);
        Assert.StartsWith("event 2 of 'cart' cannot be read", await AddAsync("cart 3"), StringComparison.Ordinal);

        await View.MarkAsync("cart", 2, isSkipped: true, "ops", "damaged", default);
        await StartAsync(groups);

        Assert.Equal("cart 1, cart 3 as event 3", await AddAsync("cart 3"));       // the number of the skipped event is not used again
        Assert.Equal("cart 1, cart 3", await TextsAsync(Queries.CurrentEventsByPersistenceId("cart", 0, long.MaxValue)));
        Assert.Equal("cart 1, cart 3", await TextsAsync(Queries.EventsByPersistenceId("cart", 0, 3)));
        Assert.Equal("cart 1, cart 3", await TextsAsync(Queries.CurrentAllEvents(Offset.NoOffset())));
        Assert.Equal("cart 1, cart 3", await TextsAsync(Queries.AllEvents(Offset.FromEnd(2)).Take(2)));
        Assert.Equal("cart 3", await TextsAsync(Queries.CurrentEventsByTag("3", Offset.NoOffset())));
        Assert.Equal("cart 3", await TextsAsync(Queries.EventsByTag("3", Offset.NoOffset()).Take(1)));

        await View.MarkAsync("cart", 2, isSkipped: false, "ops", "", default);
        Assert.StartsWith("event 2 of 'cart' cannot be read", await AddAsync("cart 4"), StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_backup_keeps_the_marks_and_a_copy_leaves_out_skipped_events()
    {
        using var backup = new MemoryStream();
        await StartAsync();
        await WriteAsync(Plugins, "cart", 1, 3);
        var marks = await View.MarkAsync("cart", 2, isSkipped: true, "ops", "wrong", default);
        await Replication.BackupAsync(new GroupId("persistence"), backup, default);

        await StartAsync(data: "restored");
        backup.Position = 0;
        await Replication.RestoreAsync(new GroupId("persistence"), backup, default);

        Assert.Equal(marks, (await View.RecordsAsync(RecordKind.Event, "cart", 2, 1, default)).Records[0].Marks);
        Assert.Equal(new CopyCounts(1, 2, 0), await JournalCopy.CopyAsync(Sys, Source.Single("cart"), Plugins, Sql));
        Assert.Equal([1, 3], (await Client(Sql).ReplayAsync("cart", 1, 3, 3)).Events.Select(copied => copied.SequenceNr));
    }

    [Fact, Gate]
    public async Task A_copy_keeps_the_number_of_a_skipped_last_event()
    {
        await StartAsync(settings: """akka.persistence.journal.b.class = "Actors.Persistence.ReplicatedJournal, Actors.Application" """);
        var target = Plugins with { Journal = "akka.persistence.journal.b" };
        await WriteAsync(Plugins, "cart", 1, 3);
        await HostParts.Of(Sys).JournalViews.All()[0].MarkAsync("cart", 3, isSkipped: true, "ops", "wrong", default);

        await JournalCopy.CopyAsync(Sys, Source.Single("cart"), Plugins, target);

        var (events, highest) = await Client(target).ReplayAsync("cart", 1, 3, 3);
        Assert.Equal((2, 3), (events.Count, highest));
    }

    [Fact, Gate]
    public async Task Each_plugin_id_with_its_own_groups_is_a_journal_of_its_own()
    {
        await StartAsync(groups: 2, settings: """
            akka.persistence.journal.b.class = "Actors.Persistence.ReplicatedJournal, Actors.Application"
            akka.persistence.journal.c { class = "Actors.Persistence.ReplicatedJournal, Actors.Application", group = persistence }
            """);
        await WriteAsync(Plugins with { Journal = "akka.persistence.journal.b" }, "invoice", 1, 1);

        var views = HostParts.Of(Sys).JournalViews.All();

        Assert.Equal(["persistence persistence-2", "persistence.b"], views.Select(view => string.Join(' ', view.Groups)));
        Assert.Equal(["akka.persistence.journal.c", Plugins.Journal, Plugins.SnapshotStore], views[0].Plugins);
        Assert.Empty((await views[0].IdsAsync("", "", 10, false, default)).Ids);
        Assert.Equal("invoice", Assert.Single((await views[1].IdsAsync("", "", 10, false, default)).Ids).Id);
    }

    /// <summary>Starts the actor, which stores one more event. Returns its state, or why it could not recover.</summary>
    private Task<string> AddAsync(string item)
    {
        var result = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        Sys.ActorOf(Props.Create(() => new Items(result))).Tell(item);
        return result.Task.WaitAsync(Limit);
    }

    private sealed class Items : ReceivePersistentActor
    {
        private readonly TaskCompletionSource<string> _result;

        public Items(TaskCompletionSource<string> result)
        {
            _result = result;
            List<string> items = [];
            Recover<string>(items.Add);
            Command<string>(item => Persist(
                item, _ => result.SetResult($"{string.Join(", ", items.Append(item))} as event {LastSequenceNr}")));
        }

        public override string PersistenceId => "cart";

        protected override void OnRecoveryFailure(Exception reason, object? message = null) => _result.SetResult(reason.Message);
    }
}
