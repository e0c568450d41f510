using Actors.Replication.Operations;

namespace Actors.Application.Tests;

/// <summary>From the sixth level on, deleted events stay in their rows for the projections.</summary>
public sealed class KeptRangeTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly string[] Tags = ["red", "blue"];

    private static readonly (Subscriber Who, string Tag, TimeSpan KeepsFor)[] Readers =
    [
        (new("totals", 1, new IdSlice(0, 1)), "", Hour),
        (new("search", 1, new IdSlice(0, 2)), "red", TimeSpan.FromMinutes(5)),
        (new("search", 1, new IdSlice(1, 2)), "red", TimeSpan.FromMinutes(5)),
        (new("report", 1, new IdSlice(0, 1)), "blue", TimeSpan.FromMinutes(8)),
    ];

    private readonly Journal _journal = new(JournalMachine.SixthLevel);

    [Theory]
    [InlineData(100)]
    [InlineData(20_000)]
    public async Task A_deletion_adds_a_few_bytes_for_each_projection_whatever_it_deletes(int bytes)
    {
        await SubscribeAllAsync();
        await _journal.WriteAsync("a", 1, 100, bytes, Tags);
        var before = _journal.Bytes;

        await _journal.Client.DeleteAsync("a", 100);

        Assert.InRange(_journal.Bytes - before, 0, 400);
        Assert.Equal(100, (await _journal.ReadAsync(Readers[0].Who, "", 0)).Count);
        Assert.Empty(await _journal.ReadAsync(default, "", 0));
    }

    [Fact, Gate]
    public async Task Large_events_are_deleted_and_removed_a_few_megabytes_at_a_time()
    {
        await SubscribeAllAsync();
        for (var number = 1; number <= 40; number++)
            await _journal.WriteAsync("a", number, 1, 1 << 20, []);
        var commands = _journal.Group.Commands.Count;

        await _journal.Client.DeleteAsync("a", 40);
        Assert.Equal(10, _journal.Group.Commands.Count - commands);
        await _journal.Client.SubscribeAsync(Readers[0].Who, "", Hour, committed: 40);

        Assert.Equal(21, _journal.Group.Commands.Count - commands);
        Assert.InRange(_journal.Bytes, 0, 1_000);
    }

    [Fact]
    public async Task A_query_passes_many_kept_events_in_short_pages()
    {
        await SubscribeAllAsync();
        for (var first = 1; first <= 3_000; first += 100)
            await _journal.WriteAsync("a", first, 100, 8, []);
        await _journal.Client.DeleteAsync("a", 2_999);

        var (events, _, seen) = await _journal.Client.ReadAllAsync("", 0, long.MaxValue);

        Assert.Equal((0, JournalMachine.MaxSteps), (events.Count, seen));
        Assert.Equal(["a3000 8"], await _journal.ReadAsync(default, "", 0));
    }

    [Fact]
    public async Task The_events_go_when_an_operator_has_dropped_them_for_each_projection_that_holds_them()
    {
        await SubscribeAllAsync();
        await _journal.WriteAsync("a", 1, 10, 1_000, ["blue"]);
        await _journal.Client.DeleteAsync("a", 10);
        Assert.Equal(["totals", "report"], (await HoldersAsync()).Select(holder => holder.Projection));
        Assert.All(await HoldersAsync(), holder => Assert.InRange(holder.Bytes, 10_000, 11_000));

        await _journal.Client.DropKeptEventsAsync("totals");
        Assert.Equal(["missed"], await _journal.ReadAsync(Readers[0].Who, "", 0));
        Assert.Equal(10, (await _journal.ReadAsync(Readers[3].Who, "blue", 0)).Count);
        await _journal.Client.DropKeptEventsAsync("report");

        Assert.Empty(await HoldersAsync());
        Assert.InRange(_journal.Bytes, 0, 1_000);

        async Task<List<EventHolder>> HoldersAsync() => (await _journal.Client.ListHoldersAsync()).FindAll(holder => holder.Bytes > 0);
    }

    [Fact]
    public async Task Below_its_level_a_group_drops_nothing()
    {
        var old = new Journal(JournalMachine.FifthLevel);

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => old.Client.DropKeptEventsAsync("totals"));

        Assert.EndsWith("14 is not a command of this version", refusal.Message, StringComparison.Ordinal);
    }

    [Theory, Gate]
    [Seeds(10)]
    public async Task A_journal_that_reaches_the_level_gives_each_reader_the_same_as_one_with_copies(int seed)
    {
        var random = new Random(seed);
        Journal[] both = [new(JournalMachine.FifthLevel), new(JournalMachine.FifthLevel)];
        var committed = new long[Readers.Length];
        for (var (step, rise) = (0, random.Next(40)); step < 100; step++)
        {
            if (step == rise)
                both[1].Group.RaiseLevel(JournalMachine.SixthLevel);
            var action = await NextActionAsync(random, both[0].Client, committed);
            foreach (var journal in both)
                await action(journal);

            var reader = random.Next(Readers.Length);
            var (who, tag, _) = Readers[reader];
            Assert.Equal(await both[0].ReadAsync(who, tag, committed[reader]), await both[1].ReadAsync(who, tag, committed[reader]));
            Assert.Equal(await both[0].ReadAsync(default, tag, 0), await both[1].ReadAsync(default, tag, 0));
        }

        foreach (var journal in both)
            await journal.ExpireAfterAsync(Hour);
        Assert.Equal(both[0].RowsOfEvents, both[1].RowsOfEvents);
    }

    private static async Task<Func<Journal, Task>> NextActionAsync(Random random, JournalClient first, long[] committed)
    {
        var id = $"{random.Next(4)}";
        var highest = await first.HighestAsync(id);
        var number = random.NextInt64(highest + 2);
        switch (random.Next(12))
        {
            case < 3:
                return journal => journal.Client.DeleteAsync(id, number);
            case < 6:
                var reader = random.Next(Readers.Length);
                var (who, tag, keepsFor) = Readers[reader];
                var last = (await first.ReadAllAsync("", 0, 0)).Last;
                committed[reader] = Math.Min(last, committed[reader] + random.Next(30));
                return journal => journal.Client.SubscribeAsync(who, tag, keepsFor, committed[reader]);
            case 6:
                return journal => journal.Client.MarkAsync(id, number, isSkipped: true, "by", "reason");
            case 7:
                var pause = TimeSpan.FromMinutes(random.Next(4));
                return journal => journal.ExpireAfterAsync(pause);
            default:
                var bytes = random.GetItems([10, 10, 10, 900, 70_000], 1)[0];
                var count = 1 + random.Next(bytes > Content.MaxInline ? 1 : 12);
                var tags = random.GetItems(Tags, random.Next(3));
                return journal => journal.WriteAsync(id, highest + 1, count, bytes, tags);
        }
    }

    private async Task SubscribeAllAsync()
    {
        foreach (var (who, tag, keepsFor) in Readers)
            await _journal.Client.SubscribeAsync(who, tag, keepsFor, Subscriptions.UnknownPlace);
    }

    /// <summary>Its time passes only in <see cref="ExpireAfterAsync"/>, so that it does not depend on the number of commands.</summary>
    private sealed class Journal
    {
        public Journal(int level)
        {
            Group.RaiseLevel(level);
            Client = new JournalClient(Group, TimeProvider.System, TimeSpan.FromSeconds(1));
        }

        public AppliedGroup Group { get; } = new(new JournalMachine()) { Step = TimeSpan.Zero };

        public JournalClient Client { get; }

        public long Bytes => Group.State.Sum(row => row.Key.Length + row.Value.Length);

        /// <summary>The kinds and sizes of the rows that depend neither on the number of commands nor on the time of a removal.</summary>
        public List<(char, int)> RowsOfEvents =>
        [
            .. from row in Group.State
               let kind = (char)row.Key[0]
               where kind is not ('n' or 'v' or 'r')
               select (kind, kind is 'w' ? 0 : row.Value.Length),
        ];

        public Task WriteAsync(string id, long first, int count, int bytes, string[] tags) => Client.WriteAsync(
            id, first, [.. Enumerable.Repeat<(ReadOnlyMemory<byte>, IReadOnlyList<string>)>((new byte[bytes], tags), count)]);

        public async Task ExpireAfterAsync(TimeSpan time)
        {
            Group.Step = time;
            await Client.SkipAsync("", 0);
            Group.Step = TimeSpan.Zero;
            await Client.ExpireKeptEventsAsync(Hour);
        }

        /// <param name="who">The default reads as a query does.</param>
        public async Task<List<string>> ReadAsync(Subscriber who, string tag, long after)
        {
            var page = await Client.ReadSliceAsync(who, tag, after, long.MaxValue);
            List<string> words = page.MissesEvents ? ["missed"] : [];
            while (true)
            {
                foreach (var stored in page.Events)
                    words.Add($"{stored.Id}{stored.Number} {(await Client.FindBytesAsync(stored.Event.Content))?.Length}");
                if (page.Seen >= page.Last)
                    return words;
                page = await Client.ReadSliceAsync(who, tag, page.Seen, long.MaxValue);
            }
        }
    }
}
