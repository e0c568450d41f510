using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence.EntityStore;

namespace Actors.Application.Tests.Durable;

/// <summary>Ordinary code loses no state on a node with a disk, which has none of the checks of tests.</summary>
[Gate]
public sealed class ProductionStateTests : NotebookTest
{
    private static readonly PayIn Look = new(0, Times: 0);

    public ProductionStateTests() => UseClusterNode();

    [Fact]
    public async Task A_mended_Apply_replays_the_events_once_and_the_same_code_does_not()
    {
        await StartAsync<Doubling>();
        Assert.Equal(240, await Book().Ask(new PayIn(1, Times: 120)));
        var outdated = (await StartOfAsync()).Snapshot!.Shape;

        await StartAsync<CountingPurse>();

        Assert.Equal(120, await Book().Ask(Look));
        await Eventually.TrueAsync("the snapshot is replaced", async () => (await StartOfAsync()).Snapshot!.Shape != outdated);
        await StartAsync<CountingPurse>();
        Assert.Equal(120, await Book().Ask(Look));
        Assert.Equal(120, Knobs.Applied);
    }

    [Fact]
    public async Task An_entity_that_cannot_replay_keeps_its_snapshot_after_a_change_of_Apply()
    {
        await StartAsync<OrdinaryNotebook>();
        await RunAsync("record a");
        await RunAsync("compact");
        Knobs = new Knobs { Converts = true };
        await StartAsync();
        var lines = await RunAsync("record b");

        await StartAsync<Shouting>();

        Assert.Equal([.. lines, "C"], await RunAsync("record c"));
        Assert.DoesNotContain(App.Log, line => line.Text.Contains("cannot replay", StringComparison.Ordinal));

        // So a node of the release without fingerprints takes it as its own.
        Assert.Equal(StateOf<Shouting>().Shape.Hash, (await StartOfAsync("book-ann")).Snapshot!.Shape);
    }

    [Theory]
    [InlineData("mutate")]
    [InlineData("mutate; record b")]
    [InlineData("record b; mutate")]
    public async Task A_handler_that_changes_a_small_state_is_refused_and_leaves_no_trace(string steps)
    {
        await StartAsync();
        await RunAsync("record a");

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => RunAsync(steps));

        Assert.Contains("the handler has changed State itself, at Notes.Lines", failure.Message);
        Assert.Equal(["a"], await RunAsync());
    }

    [Fact]
    public async Task An_unseen_change_of_a_large_state_reaches_no_snapshot_and_the_next_one_is_refused()
    {
        const string Unseen = "record a; record b; record c; mutate";
        await StartAsync();
        await RunAsync($"record {new string('x', 20_000)}");
        await RunAsync(Unseen);

        var lines = await RunAsync("times 100 record #");

        Assert.Equal(104, lines.Count);
        Assert.Equal(104, (await StartOfAsync("book-ann")).Snapshot?.Number);
        await App.LogsAsync("a handler of 'book-ann' has changed State itself, at Notes.Lines, which is undone");
        await Assert.ThrowsAsync<EntityFailedException>(() => RunAsync(Unseen));
        await StartAsync();
        Assert.Equal(lines, await RunAsync());
    }

    [Fact]
    public async Task A_large_state_that_only_Apply_changes_gets_its_snapshots_without_an_error()
    {
        await StartAsync();
        await RunAsync($"record {new string('x', 20_000)}");

        await RunAsync("times 100 record #");
        await RunAsync("times 100 record #");

        Assert.Equal(201, (await StartOfAsync("book-ann")).Snapshot?.Number);
        Assert.DoesNotContain(App.Log, line => line.Text.Contains("changed State", StringComparison.Ordinal));
    }

    [Theory]
    [Seeds(2)]
    public async Task Dictionaries_and_sets_have_the_same_order_with_and_without_a_restart(int seed)
    {
        var random = new Random(seed);
        Toggle NewToggle(int count) => new([.. Enumerable.Range(0, count).Select(_ => random.Next(30))]);
        Toggle[] before = [NewToggle(60), NewToggle(60), NewToggle(5)];
        var after = NewToggle(20);
        await StartAsync<Line>();
        foreach (var toggle in before)
            await Task.WhenAll(Book("ann").Ask(toggle), Book("bob").Ask(toggle));
        var running = await Book("ann").Ask(after);

        await StartAsync<Line>();

        Assert.Equal(running, await Book("bob").Ask(after));
        Assert.Equal(running, await Book("ann").Ask(new Toggle([])));
    }

    private Task<EntityStart> StartOfAsync(string id = "books|ann") =>
        Journal.Unchecked[Journal.IndexOf(id)].Entities.ReadStartAsync(id);

    private HostedState StateOf<TEntity>() =>
        HostParts.Of(App.System).Entities.StateOf(new HostedClass("books", EntityClass.Of(typeof(TEntity))));

    [Name("line-toggle")]
    internal sealed record Toggle(int[] Guests) : IRequest<string>;

    [Name("line-waiting")]
    internal sealed class Waiting
    {
        public Dictionary<string, int> Guests { get; set; } = [];

        public List<HashSet<int>> Tables { get; set; } = [[]];
    }

    private sealed class Line : Entity<Waiting>.WithEvents<PaidIn>, IHandles<Toggle, string>
    {
        public string Handle(Toggle request)
        {
            Array.ForEach(request.Guests, guest => Record(new PaidIn(guest)));
            return $"{string.Join(' ', State.Guests.Keys)} and {string.Join(' ', State.Tables[0])}";
        }

        protected override Waiting Apply(Waiting state, PaidIn change)
        {
            if (!state.Guests.Remove($"{change.Cents}"))
                state.Guests.Add($"{change.Cents}", 1);
            if (!state.Tables[0].Remove((int)change.Cents))
                state.Tables[0].Add((int)change.Cents);
            return state;
        }
    }

    private sealed class Doubling : Purse
    {
        protected override Money Apply(Money state, object change) => base.Apply(base.Apply(state, change), change);
    }

    [PersistenceId("book-{id}")]
    private sealed class Shouting(Knobs knobs, IServiceProvider services) : Notebook(knobs, services)
    {
        protected override Notes Apply(Notes state, object change) =>
            base.Apply(state, new Jotted(((Jotted)change).Text.ToUpperInvariant()));
    }
}
