using System.Buffers;
using Actors.Replication;

namespace Actors.Application.Tests;

/// <summary>A query runs on the thread of its replica. So its work has a bound, however much the journal holds or has deleted.</summary>
public sealed class QueryCostTests
{
    private readonly CountingMachine _machine = new();
    private readonly AppliedGroup _group;
    private readonly JournalClient _journal;

    public QueryCostTests()
    {
        _group = new AppliedGroup(_machine);
        _group.RaiseLevel(JournalMachine.SecondLevel);
        _journal = new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task A_page_of_short_ids_reads_a_bounded_number_of_rows()
    {
        for (var id = 0; id < 5_000; id++)
            await _journal.SkipAsync($"{id}", 1);

        var ids = new List<string>();
        while ((await _journal.ReadIdsAsync(ids.Count)).Ids is [_, ..] page)
            ids.AddRange(page);

        Assert.Equal(Enumerable.Range(0, 5_000).Select(id => $"{id}"), ids);
        Assert.InRange(_machine.MostRows, 1, 2_001);
    }

    [Theory, Gate]
    [InlineData("", 5)]
    [InlineData("common", 5)]
    [InlineData("rare", 1)]
    public async Task A_page_passes_a_bounded_number_of_the_deleted_rows_of_its_own_tag(string tag, int pages)
    {
        await WriteAsync("old", 1, 4 * Removals.SpanPlaces, "common");
        await _journal.WriteAsync("new", 1, [(default, ["common", "rare"])]);
        await _journal.DeleteAsync("old", long.MaxValue);

        var (found, seen, last, asked) = (new List<StoredEvent>(), 0L, 1L, _machine.Queries);
        while (seen < last)
        {
            (var page, last, seen) = await _journal.ReadAllAsync(tag, seen, long.MaxValue);
            found.AddRange(page);
        }

        Assert.Equal("new", Assert.Single(found).Id);
        Assert.InRange(_machine.Queries - asked, Math.Max(1, pages - 1), pages);
    }

    [Fact]
    public async Task The_search_for_an_old_snapshot_reads_a_bounded_number_of_them_at_once()
    {
        var noon = new DateTime(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);
        for (var number = 1; number <= 1_000; number++)
            await _journal.SaveSnapshotAsync("cart", number, noon.AddSeconds(number), default);

        Assert.Equal(950, (await _journal.LoadSnapshotAsync("cart", new(0, 950, DateTime.MinValue, DateTime.MaxValue)))!.Number);
        Assert.Equal(120, (await _journal.LoadSnapshotAsync("cart", new(0, 1_000, DateTime.MinValue, noon.AddSeconds(120))))!.Number);
        Assert.Null(await _journal.LoadSnapshotAsync("cart", new(0, 1_000, DateTime.MinValue, noon)));
        Assert.InRange(_machine.MostRows, 1, 110);
    }

    [Theory, Gate]
    [Seeds(20)]
    public async Task The_last_events_are_those_at_the_end_of_a_whole_query(int seed)
    {
        var (random, places) = (new Random(seed), new List<long>());
        for (var (run, place) = (0, 0); run < 8; run++)
        {
            var (count, isTagged, isDeleted) = (1 + random.Next(1 << random.Next(12)), random.Next(2) == 0, random.Next(4) == 0);
            await WriteAsync($"{run}", 1, count, isTagged ? "wanted" : "other");
            if (isDeleted)
                await _journal.DeleteAsync($"{run}", count);
            else if (isTagged)
                places.AddRange(Enumerable.Range(place + 1, count).Select(number => (long)number));
            place += count;
        }

        var wanted = 1 + random.Next(1 << random.Next(12));
        var (after, _) = await LastEvents.FindAsync(new JournalGroups([_journal], "groups"), "wanted", wanted);

        Assert.Equal(places.TakeLast(wanted), places.Where(place => place > after[0]));
    }

    [Fact]
    public async Task A_write_wakes_only_the_queries_that_it_concerns()
    {
        using var end = new CancellationTokenSource();
        await WriteAsync("cart", 1, 1, "red");
        var jobs = new Jobs(TimeProvider.System, Akka.Event.NoLogger.Instance);
        using var stop = end.Token.Register(jobs.Stop);
        var news = new JournalNews(_journal, jobs);
        int[] topics =
            [Topics.OfId("other"), Topics.OfTag("red"), Topics.NewIds, Topics.AllEvents, Topics.OfId("cart"), Topics.OfTag("blue")];
        var next = topics.Select(topic => news.Listen(topic, end.Token).NextAsync()).ToArray();

        await WriteAsync("cart", 2, 1, "blue");
        await Task.WhenAll(next[3..]).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.DoesNotContain(next[..3], task => task.IsCompleted);

        await _journal.SkipAsync("copied", 7);
        await next[2].WaitAsync(TimeSpan.FromSeconds(60));

        // A write with very many tags names no topics, like each write at a replica of an earlier version.
        await _journal.WriteAsync("cart", 3, [(default, [.. Enumerable.Range(0, 300).Select(number => $"{number}")])]);
        Assert.True(_group.Changes[^1].Payload.IsEmpty);
        await Task.WhenAll(next).WaitAsync(TimeSpan.FromSeconds(60));
        await end.CancelAsync();
    }

    [Fact]
    public async Task A_short_recovery_is_one_query()
    {
        await WriteAsync("cart", 1, 10, "blue");

        var (highest, events) = await _journal.RecoverAsync("cart", 3, 5, long.MaxValue);

        Assert.Equal([3, 4, 5], await events.Select(stored => stored.Number).ToListAsync());
        Assert.Equal((10, 1), (highest, _machine.Queries));
    }

    private Task WriteAsync(string id, long first, int count, string tag)
    {
        (ReadOnlyMemory<byte>, IReadOnlyList<string>) one = (new byte[200], [tag]);
        return _journal.WriteAsync(id, first, [.. Enumerable.Repeat(one, count)]);
    }

    /// <summary>The journal, with the number of rows that its queries read.</summary>
    private sealed class CountingMachine : IStateMachine, IStateReader
    {
        private readonly JournalMachine _inner = new();
        private IStateReader _state = null!;
        private int _rows;

        public int Queries { get; private set; }

        public int MostRows { get; private set; }

        public byte HighestLevel => _inner.HighestLevel;

        public int Level => _state.Level;

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
            => _inner.Apply(command, context, reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
        {
            (_state, _rows) = (state, 0);
            _inner.Query(query, this, reply);
            (Queries, MostRows) = (Queries + 1, Math.Max(MostRows, _rows));
        }

        public byte[]? Get(ReadOnlySpan<byte> key) => Counted(_state.Get(key));

        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to) => _state.Scan(from, to).Select(Counted);

        private T Counted<T>(T row)
        {
            _rows++;
            return row;
        }
    }
}
