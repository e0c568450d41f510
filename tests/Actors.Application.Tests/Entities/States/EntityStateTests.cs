using System.Text.Json.Serialization;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Application.Tests.Durable;

/// <summary>A class that is careless with its state gets the right answers, or a failure with the fix.</summary>
[Gate]
public sealed class EntityStateTests : NotebookTest
{
    private static readonly PayIn Look = new(0, Times: 0);

    [Fact]
    public async Task A_shared_initial_state_fails_before_anything_is_stored_and_shows_nobody_the_money_of_another()
    {
        await StartAsync<InitialAsStatic<EntityStateTests>>();
        Assert.Equal(0, await Book("bob").Ask(Look));

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => Book().Ask(new PayIn(100)));

        Assert.Contains("Initial => new()", failure.Message);
        Assert.True(failure.NotApplied);
        Assert.Equal(0, (await StartOfAsync("books|ann")).Highest);
        await Assert.ThrowsAsync<EntityFailedException>(() => Book("bob").Ask(Look));
    }

    [Fact]
    public async Task A_list_that_initial_states_share_is_found_and_allowed_while_nobody_changes_it()
    {
        await StartAsync<SharedList>();

        Assert.Equal(1, await Book().Ask(new PayIn(1)));

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => Book("bob").Ask(new PayIn(-1)));
        Assert.Contains("share Notes.Lines", failure.Message);
    }

    [Fact]
    public async Task A_static_object_that_Apply_brings_into_the_state_fails_when_it_is_changed()
    {
        await StartAsync<StaticFromApply>();

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => Book().Ask(new PayIn(5)));

        Assert.Contains("all entities of StaticFromApply share Money", failure.Message);
    }

    [Fact]
    public async Task In_production_a_refusal_undoes_what_its_handler_has_tried_on_the_state()
    {
        var folder = Directory.CreateTempSubdirectory("actors-refusals-");
        Node = DiaryApp.NodeSettings(0, Ports.Free(1), folder.FullName);
        await StartAsync();
        await RunAsync("record a");

        for (var refusals = 0; refusals < 3; refusals++)
        {
            await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("mutate; reject"));
            Assert.Equal(["a"], await RunAsync());
        }

        await App.Web.StopAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task After_the_first_one_a_refusal_without_events_replays_nothing()
    {
        await StartAsync<CountingPurse>();
        await Assert.ThrowsAsync<OperationFailedException>(() => Book("bob").Ask(Look with { IsRefused = true }));
        await Book().Ask(new PayIn(1, Times: 50));
        var applied = Knobs.Applied;

        await Assert.ThrowsAsync<OperationFailedException>(() => Book().Ask(Look with { IsRefused = true }));

        Assert.Equal(50, await Book().Ask(Look));
        Assert.Equal(applied, Knobs.Applied);
    }

    [Fact]
    public async Task An_Apply_that_makes_a_new_Guid_fails_with_its_member_and_stores_nothing()
    {
        await StartAsync<Forgetful>();

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => Book().Ask(new PayIn(1)));

        Assert.Contains("Money.Stamp has another value after a replay", failure.Message);
        Assert.Equal(0, (await StartOfAsync("books|ann")).Highest);
    }

    [Fact]
    public async Task An_Apply_that_throws_in_a_recovery_is_named_with_its_event()
    {
        await StartAsync<CountingPurse>();
        await Book().Ask(new PayIn(1));
        Knobs.IsAway = true;
        await StartAsync<CountingPurse>();

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => Book().Ask(Look));

        Assert.Contains("its Apply threw FormatException for PaidIn, event 1 of 'books|ann': broken", failure.Message);
    }

    [Fact]
    public async Task A_snapshot_is_not_used_after_a_member_has_got_another_name_in_the_JSON()
    {
        await StartAsync<CountingPurse>();
        await Book().Ask(new PayIn(10, Times: 99));
        var host = HostParts.Of(App.System).Entities;
        var renamed = """{"cents":990,"Stamp":"00000000-0000-0000-0000-000000000000"}"""u8.ToArray();
        byte[] bytes = [.. MessageCodec.TypeOf(host.Stored.Encode(new Money())).Span, .. renamed];
        await StoreLegacySnapshotAsync<CountingPurse>("books|ann", new Content(0, 0, bytes));

        await StartAsync<CountingPurse>();

        Assert.Equal(990, await Book().Ask(Look));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_snapshot_without_a_fingerprint_costs_one_replay_even_if_the_entity_is_only_read(bool hasLegacyHash)
    {
        await StartAsync();
        var lines = await RunAsync("times 100 record #");
        var current = (await StartOfAsync("book-ann")).Snapshot!;
        await StoreLegacySnapshotAsync<Notebook>("book-ann", current.Content, hasLegacyHash);
        Knobs = new Knobs();

        await StartAsync();
        Assert.Equal(lines, await RunAsync());
        await Eventually.TrueAsync("it is replaced", async () => (await StartOfAsync("book-ann")).Snapshot!.Shape == current.Shape);
        await StartAsync();

        Assert.Equal(lines, await RunAsync());
        Assert.Equal(100, Knobs.Applied);
    }

    [Fact]
    public async Task A_snapshot_of_the_former_release_that_has_lost_a_member_is_replaced_by_the_events()
    {
        await StartAsync<Hiding>();
        await Book().Ask(new PayIn(1, Times: 100));
        var lossy = HostParts.Of(App.System).Entities.Stored.Encode(new Hidden());
        await StoreLegacySnapshotAsync<Hiding>("book-ann", new Content(0, 0, lossy));

        await StartAsync<Hiding>();

        Assert.Equal(100, await Book().Ask(Look));
    }

    [Fact]
    public async Task An_entity_with_deleted_events_stores_no_snapshot_that_loses_a_member_and_replays_the_later_events()
    {
        await StartAsync<OrdinaryNotebook>();
        await RunAsync("record a");
        await RunAsync("compact");
        await StartAsync<Hiding>();

        await Book().Ask(new PayIn(1));
        await Book().Ask(new PayIn(1, Times: 120));

        Assert.Null((await StartOfAsync("book-ann")).Snapshot);
        await App.LogsAsync("gets no snapshot, so its start replays more events: Hidden.Cents");
        await StartAsync<Hiding>();
        Assert.Equal(121, await Book().Ask(Look));
    }

    [Fact]
    public async Task An_entity_with_deleted_events_keeps_a_snapshot_with_other_members_and_warns()
    {
        await StartAsync<OrdinaryNotebook>();
        await RunAsync("record a");
        await RunAsync("compact");
        await StartAsync<Hiding>();
        await Book().Ask(new PayIn(0));
        await StoreLegacySnapshotAsync<Notebook>("book-ann", (await StartOfAsync("book-ann")).Snapshot!.Content);

        await StartAsync<Hiding>();
        await Book().Ask(Look);

        await App.LogsAsync("uses a snapshot with other members than Hidden has now");
    }

    [Fact]
    public async Task An_entity_whose_events_are_all_deleted_stores_nothing_without_a_whole_snapshot()
    {
        await StartAsync<OrdinaryNotebook>();
        await RunAsync("record a");
        await RunAsync("forget");
        await StartAsync<Hiding>();

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Book().Ask(new PayIn(1)));

        Assert.Contains("its events were deleted, so it needs a snapshot, and Hidden.Cents", failure.Message);
        Assert.Equal(0, await Book().Ask(Look));
    }

    private Task<EntityStart> StartOfAsync(string id) => Journal.Unchecked[0].Entities.ReadStartAsync(id);

    private async Task StoreLegacySnapshotAsync<TEntity>(string id, Content content, bool hasLegacyHash = true)
    {
        var start = await StartOfAsync(id);
        var shape = HostParts.Of(App.System).Entities.StateOf(new HostedClass("books", EntityClass.Of(typeof(TEntity)))).Shape;
        var commit = new EntityCommit
        {
            PersistenceId = System.Text.Encoding.UTF8.GetBytes(id),
            Head = start.Head,
            Highest = start.Highest,
            Snapshot = new EntitySnapshot(start.Highest, Version: 1, hasLegacyHash ? shape.LegacyHash : shape.Hash, content),
        };
        Assert.Equal(CommitResult.Stored, (await Journal.Unchecked[0].Entities.CommitAsync(id, commit)).Result);
    }

    [Name("purse-hidden")]
    internal sealed record Hidden([property: JsonIgnore] long Cents = 0);

    [PersistenceId("book-{id}")]
    private sealed class Hiding : Entity<Hidden>, IHandles<PayIn, long>
    {
        public long Handle(PayIn request)
        {
            for (var i = 0; i < request.Times; i++)
                Record(new PaidIn(request.Cents));
            return State.Cents;
        }

        protected override Hidden Apply(Hidden state, object change) => new(state.Cents + ((PaidIn)change).Cents);

        protected override Hidden ConvertSnapshot(object? snapshot, int version) => new();
    }

    private sealed class StaticFromApply : Purse
    {
        private static readonly Money Default = new();

        [TrustedCode]
        protected override Money Apply(Money state, object change) => base.Apply(Default, change);
    }

    /// <summary>Changes its list for a negative amount, and else replaces it.</summary>
    private sealed class SharedList : Entity<Notes>, IHandles<PayIn, long>
    {
        private static readonly Notes Empty = new([]);

        protected override Notes Initial => Empty with { };

        public long Handle(PayIn request)
        {
            Record(new PaidIn(request.Cents));
            return State.Lines.Count;
        }

        protected override Notes Apply(Notes state, object change)
        {
            if (change is not PaidIn { Cents: < 0 })
                return new([.. state.Lines, "in"]);
            state.Lines.Add("out");
            return state;
        }
    }
}
