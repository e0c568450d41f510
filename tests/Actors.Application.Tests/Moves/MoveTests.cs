using System.Text;
using Actors.Application.Tests.Durable;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Moves;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Transactions;
using Actors.Wire;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using Akka.Persistence.Journal;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Moves;

[Gate]
public sealed class MoveTests : MoveTest
{
    [Fact]
    public async Task What_the_source_finishes_after_a_broken_move_does_not_happen_again()
    {
        Knobs.IsAway = true;
        await StartAsync(groups: 1, hasMoved: false);
        await RunAsync("later gone record never; soon due away, record timer; send bob away, record message");
        await BreakOffAsync();
        Knobs.IsAway = false;
        await RunAsync("cancel gone");
        await BecomesAsync("ann", "timer");
        await BecomesAsync("bob", "message");

        await CompleteAsync();

        Assert.Empty(await TargetBacklogAsync(BacklogList.Timers));
        Assert.Empty(await TargetBacklogAsync(BacklogList.Messages));
    }

    [Fact]
    public async Task Messages_that_wait_in_a_channel_behind_a_full_inbox_arrive_once_and_in_order()
    {
        Knobs.IsAway = true;
        await StartAsync(groups: 2, hasMoved: false);
        await RunAsync("record first");
        var other = IdInOtherGroup("book-");
        await RunAsync($"send {other} away");
        for (var hundred = 0; hundred < 11; hundred++)
            await RunAsync($"times 100 send {other} record {hundred}.#");

        await CompleteAsync();
        Knobs = new Knobs();
        await StartAsync(groups: 2, hasMoved: true);

        await BecomesAsync(other, [.. Enumerable.Range(0, 1_100).Select(number => $"{number / 100}.{number % 100}")]);
    }

    [Fact]
    public async Task A_large_reply_and_the_large_snapshot_of_deleted_events_move_too()
    {
        await StartAsync(groups: 1, hasMoved: false);
        var first = await RunAsync($"times 500 record #{new string('x', 200)}", token: "large");
        var lines = await RunAsync("times 500 record #");
        var group = await Journal.WriterAsync("book-ann");
        var snapshot = (await group.Entities.ReadStartAsync("book-ann")).Snapshot!;
        Assert.True(snapshot.Content.Parts > 1);
        await group.DeleteAsync("book-ann", Math.Min(snapshot.Number, 400));
        await BreakOffAsync();

        await CompleteAsync();
        await StartAsync(groups: 1, hasMoved: true);

        Assert.Equal(lines, await RunAsync());
        Assert.Equal(first, await RunAsync($"times 500 record #{new string('x', 200)}", token: "large"));
    }

    [Fact]
    public async Task A_call_without_a_token_that_is_repeated_after_the_move_does_not_run_again()
    {
        await StartAsync(groups: 1, hasMoved: false);
        var call = RequestId.New();
        await AttemptAsync("record a", call);

        await CompleteAsync();
        await StartAsync(groups: 1, hasMoved: true);

        Assert.Contains("it may have counted", (await AttemptAsync("record a", call, isRepetition: true)).Reason);
        Assert.Equal(["a"], await RunAsync());
    }

    [Fact]
    public async Task An_erasure_between_the_copies_reaches_the_target_and_its_ledger()
    {
        await StartAsync(groups: 1, hasMoved: false);
        await RunAsync("record secret", token: "before");
        await PrepareAsync();
        await RunAsync("erase; record anew", token: "erasing");
        await RunAsync("record later");

        await CompleteAsync();
        await StartAsync(groups: 1, hasMoved: true);

        var group = await Target.ReaderAsync("book-ann");
        Assert.Equal(["anew"], await RunAsync("erase; record anew", token: "erasing"));
        Assert.Contains("erased", (await Record.ExceptionAsync(() => RunAsync("record secret", token: "before"))).Message);
        Assert.Equal(["anew", "later"], await RunAsync());
        Assert.Equal([3, 4], (await group.ReadAsync("book-ann", 1, 4)).Events.Select(stored => stored.Number));
        Assert.Equal("book-ann", Assert.Single(await new ErasureJournal(group).ReadOpenAsync()).Id);
    }

    [Fact]
    public async Task Neither_an_incomplete_target_nor_a_moved_source_serves_an_actor()
    {
        await StartAsync(groups: 1, hasMoved: false);
        await RunAsync("record a; later timer record b");
        await PrepareAsync();
        var early = await Assert.ThrowsAsync<OperationFailedException>(() => Target.Unchecked[0].Entities.ReadStartAsync("book-ann"));

        await CompleteAsync();

        var late = await Assert.ThrowsAsync<OperationFailedException>(() => Journal.Unchecked[0].HighestAsync("book-ann"));
        Assert.Contains("the journal is an incomplete copy of 'persistence'", early.Message);
        Assert.Contains("the journal has moved to 'persistence.large'", late.Message);
        Assert.Empty((await Journal.Unchecked[0].ListIdsAsync("", "", 10, onlyWithSkipped: false)).Ids);
        Assert.Empty(await BacklogAsync(BacklogList.Timers));
    }

    [Fact]
    public async Task A_node_is_unhealthy_while_its_default_journal_is_incomplete_or_has_moved()
    {
        await StartAsync(groups: 1, hasMoved: false);
        await RunAsync("record a");
        await RequireHealthAsync(HealthStatus.Healthy, "");

        await StartAsync(groups: 1, hasMoved: true);
        await Assert.ThrowsAsync<OperationFailedException>(() => Target.Unchecked[0].Entities.ReadStartAsync("book-ann"));
        await RequireHealthAsync(HealthStatus.Unhealthy, "the journal is an incomplete copy of 'persistence'");
        await StartAsync(groups: 1, hasMoved: false);
        await CompleteAsync();
        await RequireHealthAsync(HealthStatus.Unhealthy, "the journal has moved to 'persistence.large'");
        await StartAsync(groups: 1, hasMoved: true);
        Assert.Equal(["a"], await RunAsync());
        await RequireHealthAsync(HealthStatus.Healthy, "");
    }

    [Fact]
    public async Task A_later_call_fences_one_that_hangs_and_opens_its_source()
    {
        await StartAsync(groups: 2, hasMoved: false);
        await RunAsync("record a");
        await PrepareAsync();
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var hanging = (await MoveRun.CreateAsync(Journal, Target)).CompleteAsync(From, HangAsync, CancellationToken.None);
        await closed.Task;
        var write = RunAsync("record b");
        await RequireHealthAsync(HealthStatus.Degraded, "the journal is closed for its move to 'persistence.large'");

        await PrepareAsync();
        await RequireHealthAsync(HealthStatus.Healthy, "");
        Assert.Equal(["a", "b"], await write);
        Knobs.Go.SetResult();

        Assert.EndsWith(MoveState.Fenced, (await Assert.ThrowsAsync<OperationFailedException>(() => hanging)).Message);
        Assert.Equal(["a", "b", "c"], await RunAsync("record c"));

        Task HangAsync(CancellationToken _)
        {
            closed.SetResult();
            return Knobs.Go.Task;
        }
    }

    [Fact]
    public async Task A_call_after_a_crash_finishes_a_move_that_was_decided()
    {
        await StartAsync(groups: 2, hasMoved: false);
        await RunAsync("record a");
        await BreakOffAsync();
        var state = (await MovingGroup.StatusAsync(Journal.Unchecked[0])).State;
        await Task.WhenAll(Journal.Unchecked.Select(group => new MovingGroup(group, state).SetAsync(MovePhase.Closed)));
        await new MovingGroup(Journal.Unchecked[0], state).SetAsync(MovePhase.Moved);
        await StartAsync(groups: 2, hasMoved: false);

        await CompleteAsync();
        await StartAsync(groups: 2, hasMoved: true);
        await RunAsync("record b");
        await CompleteAsync();

        await StartAsync(groups: 2, hasMoved: true);
        Assert.Equal(["a", "b"], await RunAsync());
    }

    [Theory]
    [InlineData("inmem", "", "'akka.persistence.journal.inmem' is not the target of a move")]
    [InlineData("same", "", "both use group 'persistence'")]
    [InlineData("large", "", "'persistence.large' has data of its own")]
    [InlineData("large", "Actors.Application.Tests.Durable.Errand, Actors.Application.Tests", "has no event adapter for")]
    public async Task A_target_that_cannot_take_the_data_is_refused(string target, string adapted, string refusal)
    {
        var hocon = adapted is "" ? "" : $$"""
            {{From}}.event-adapters.same = "{{typeof(SameEvent).AssemblyQualifiedName}}"
            {{From}}.event-adapter-bindings { "{{adapted}}" = same }
            """;
        var same = new ReplicatedJournalOptions(isDefaultPlugin: false, "same") { Group = Group, MovesFrom = From };
        await StartAsync(groups: 1, hasMoved: false, actors =>
            actors.ConfigureAkka(akka => akka.WithJournal(same).AddHocon(hocon, HoconAddMode.Prepend)));
        await (await Hosting.HostParts.Of(App.System).Journals.DataOf(To).WriterAsync("own")).SkipAsync("own", 1);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => JournalMove.CompleteAsync(App.System, $"akka.persistence.journal.{target}"));

        Assert.Contains(refusal, failure.Message);
    }

    [Theory]
    [InlineData("akka.persistence.journal.inmem")]
    [InlineData("akka.persistence.journal.other")]
    public async Task A_source_that_is_no_older_replicated_journal_stops_the_start(string source)
    {
        var other = new ReplicatedJournalOptions(isDefaultPlugin: false, "other") { MovesFrom = source };

        var failure = await Record.ExceptionAsync(
            () => StartAsync(groups: 1, hasMoved: false, actors => actors.ConfigureAkka(akka => akka.WithJournal(other))));

        Assert.Contains($"moves-from = {source} is refused", failure?.Message);
    }

    [Fact]
    public async Task A_source_that_has_begun_a_move_to_another_target_is_refused()
    {
        const string Other = "akka.persistence.journal.other";
        var other = new ReplicatedJournalOptions(isDefaultPlugin: false, "other") { MovesFrom = From };
        await StartAsync(groups: 1, hasMoved: false, actors => actors.ConfigureAkka(akka => akka.WithJournal(other)));
        await RunAsync("record a");
        await PrepareAsync();
        await JournalMove.PrepareAsync(App.System, Other);

        Assert.Contains("has begun another move", (await Assert.ThrowsAsync<InvalidOperationException>(CompleteAsync)).Message);
        Assert.Equal(["a", "b"], await RunAsync("record b"));
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 0)]
    public async Task An_open_transaction_moves_whole_or_not_at_all(bool isDecided, int timers)
    {
        await StartAsync(groups: 2, hasMoved: false);
        await RunAsync("record a", id: "other");
        await PrepareAsync();
        var other = IdInOtherGroup("book-");
        var root = new RunRoot(Run: 7, "book-ann", Version: 0);
        Assert.True((await Journal.TransactionsOf($"book-{other}").PrepareAsync(root, [await DraftAsync(other)])).IsStored);
        var decision = new OpenRun(root, [$"book-{other}"]);
        if (isDecided)
            Assert.True((await Journal.TransactionsOf("book-ann").CommitAndDecideAsync(decision, [await DraftAsync("ann")])).IsStored);

        await CompleteAsync();

        Assert.Equal(timers, (await TargetBacklogAsync(BacklogList.Timers)).Count);
    }

    private Task RequireHealthAsync(HealthStatus status, string text) => Eventually.TrueAsync($"the journal is {status}", async () =>
        await MixedCluster.HealthAsync(App, "journal") is var check && check.Status == status && $"{check.Description}".Contains(text));

    /// <summary>A draft that sets one timer.</summary>
    private async Task<JournalPart> DraftAsync(string id)
    {
        var commit = new EntityCommit
        {
            PersistenceId = Encoding.UTF8.GetBytes($"book-{id}"),
            Head = new EntityHead(Version: 0, RepeatedUpTo: 0, "books", id),
            Timers = { new TimerChange("drafted", new byte[8], Delay: 3_600_000) },
        };
        var bytes = new ByteWriter();
        commit.Write(bytes);
        var shard = new TermKey("books", "drafts");
        var term = await Journal.TransactionsOf($"book-{id}").BeginTermAsync(shard);
        return new JournalPart($"book-{id}", Version: 0, new Draft(shard, term, new Content(Upload: 0, Parts: 0, bytes.Memory)));
    }

    public sealed class SameEvent : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => evt;
    }
}
