using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

/// <summary>The messages, timers and effects of entities.</summary>
[Gate]
public sealed class EntityBacklogTests : NotebookTest
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Messages_arrive_in_order_and_a_refused_one_returns(int groups)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        await StartAsync();
        var other = IdInOtherGroup("book-");

        await RunAsync($"send {other} record lost, reject; times 300 send {other} record #");

        await BecomesAsync(other, [.. Enumerable.Range(0, 300).Select(number => $"{number}")]);
        await BecomesAsync("ann", $"books {other}: no: record lost; reject");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task An_absent_entity_fills_only_the_outbox_of_one_pair_and_gets_all_messages_later(int groups)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        await StartAsync(AddAbsentArchives);
        var absent = IdInOtherGroup("archives|");
        var sent = 0;

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(async () =>
        {
            for (; sent <= 2 * EntityOutbox.Limit; sent += 500)
                await RunAsync($"times 500 archive {absent} see #");
        });
        await RunAsync("send cy record a");
        await RunAsync($"archive {absent} record other", "cy");

        Assert.Contains("messages wait for one entity", refusal.Message);
        await BecomesAsync("cy", "a");
        await StartAsync(app => app.AddEntity<Archive>("archives"));
        await Eventually.TrueAsync("all have arrived", () => Knobs.Seen.Count >= sent);
        Assert.Equal(Enumerable.Range(0, sent).Select(number => $"{number % 500}"), Knobs.Seen);
        await RunAsync($"archive {absent} record again");
    }

    [Fact]
    public async Task A_stuck_message_holds_back_only_the_later_ones_of_its_sender()
    {
        await StartAsync();
        Knobs.IsAway = true;
        await RunAsync("send bob away, record a; send bob record b");

        await RunAsync("send bob record c", "cy");

        await BecomesAsync("bob", "c");
        Knobs.IsAway = false;
        await BecomesAsync("bob", "c", "a", "b");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task An_operator_returns_the_messages_to_a_type_of_entity(int groups)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        await StartAsync(AddAbsentArchives);
        var absent = IdInOtherGroup("archives|");
        await RunAsync($"archive {absent} record a");
        await Eventually.TrueAsync("it is in the inbox", async () =>
            await BacklogAsync(BacklogList.Messages) is [var only] && only.Contains("waits for its handler"));

        await Admin.ReturnMessagesAsync(Journal.Names[Journal.IndexOf($"archives|{absent}")], "archives");

        await BecomesAsync("ann", $"archives {absent}: an operator has returned the message: record a");
    }

    [Fact]
    public async Task A_timer_starts_its_entity_after_a_restart_and_replaces_one_with_its_name()
    {
        await StartAsync();
        await RunAsync("in 900000 record old");
        await RunAsync("in 2000 record new, see fired");

        await StartAsync();

        await Eventually.TrueAsync("the timer fires without a request", () => !Knobs.Seen.IsEmpty);
        await BecomesAsync("ann", "new");
        Assert.Empty(await BacklogAsync(BacklogList.Timers));
    }

    [Fact]
    public async Task A_timer_that_is_due_can_still_be_cancelled()
    {
        await StartAsync();

        await RunAsync("soon a cancel b, record a; soon b see b; soon c record c");

        await BecomesAsync("ann", "a", "c");
        Assert.Empty(Knobs.Seen);
        Assert.Empty(await BacklogAsync(BacklogList.Messages));
    }

    [Fact]
    public async Task A_refused_timer_or_return_is_parked_until_an_operator_runs_it()
    {
        await StartAsync();
        await RunAsync("soon a reject-if-empty, record fired");
        await RunAsync("send bob throw", "careless");
        await BacklogHasAsync(BacklogList.Parked, 2);
        Assert.Single(await BacklogAsync(BacklogList.Parked), text => text.Contains("return from") && text.Contains("broken"));
        await RunAsync("record a");

        await Admin.RunBacklogAsync(Group, BacklogList.Parked);

        await BecomesAsync("ann", "a", "fired");
    }

    [Fact]
    public async Task A_timer_that_an_older_class_does_not_know_waits_for_the_newer_one()
    {
        await StartAsync();
        await RunAsync("record a");
        var journal = Journal.Unchecked[0].Entities;
        var start = await journal.ReadStartAsync("book-ann");
        var commit = new EntityCommit { PersistenceId = "book-ann"u8.ToArray(), Head = start.Head, Highest = start.Highest };
        commit.Timers.Add(new TimerChange("news", HostParts.Of(App.System).Entities.Messages.Write(new LateNews("late"))));
        await journal.CommitAsync("book-ann", commit);
        await App.LogsAsync("must wait: Notebook has no handler for LateNews");
        await RunAsync("soon other record b");
        await BecomesAsync("ann", "a", "b");

        await StartAsync<NewerNotebook>();

        await BecomesAsync("ann", "a", "b", "late");
    }

    [Fact]
    public async Task Effects_wait_for_a_handler_and_are_tried_again_and_their_results_come_in_order()
    {
        UseClusterNode();
        await StartAsync();
        await RunAsync("emit one record a; emit two record b");

        await StartAsync(AddErrands);

        await BecomesAsync("ann", "a", "b");
        var calls = Knobs.Seen.Cast<Effect<Errand>>().ToList();
        Assert.Equal(["ann one", "ann one", "ann two", "ann two"], calls.Select(call => $"{call.ShardKey} {call.Key}"));
        Assert.Equal(2, calls.DistinctBy(call => call.Id).Count());
    }

    [Theory]
    [InlineData("in 900000 record a", "book-ann")]
    [InlineData("emit key record a", "book-ann")]
    [InlineData("archive cy record a", "archives|cy")]
    public async Task A_copy_of_all_ids_refuses_one_with_waiting_work(string script, string id)
    {
        await StartAsync(AddAbsentArchives);
        await RunAsync(script);
        var ids = App.System.ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier).CurrentPersistenceIds();
        var target = new JournalPlugins("akka.persistence.journal.inmem", "akka.persistence.snapshot-store.inmem");

        var refusal = await Record.ExceptionAsync(() => JournalCopy.CopyAsync(App.System, ids, JournalPlugins.Replicated, target));

        Assert.StartsWith($"'{id}' was not copied, because its messages, timers or effects", refusal?.GetBaseException().Message);
    }
}
