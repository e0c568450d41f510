using System.Text;
using Actors.Storage;

namespace Actors.Application.Tests;

/// <summary>A scan reads in the store's order. The list of the same subscriber is the oracle.</summary>
public sealed class ScanTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly Subscriber Reader = new("totals", 1, new IdSlice(0, 1));

    private readonly AppliedGroup _group = new(new JournalMachine()) { Step = TimeSpan.FromMilliseconds(50) };
    private readonly Dictionary<string, long> _highest = [];
    private readonly JournalClient _journal;

    public ScanTests() => _journal = new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));

    [Theory]
    [Seeds(20)]
    public async Task A_scan_gives_the_events_of_the_list_up_to_its_cut_while_others_write_and_delete(int seed)
    {
        var random = new Random(seed);
        var ids = Enumerable.Range(0, 1 + random.Next(1 << random.Next(11))).Select(item => $"{"é"[..(item % 2)]}{item}").ToArray();
        var slices = 1 + random.Next(3);
        var reader = Reader with { Slice = new IdSlice(random.Next(slices), slices) };
        var tag = random.Next(2) == 0 ? "" : "t1";
        foreach (var level in (int[])[JournalMachine.SecondLevel, JournalMachine.ThirdLevel, JournalMachine.TenthLevel])
        {
            _group.RaiseLevel(level);
            await ChangeAsync(random, ids, times: random.Next(300), marks: true);
        }

        await _journal.SubscribeAsync(Reader with { Projection = "other" }, "", Hour, committed: 0);
        await ChangeAsync(random, ids, times: 50, marks: true);
        await _journal.SubscribeAsync(reader, tag, Hour, committed: 0);
        await ChangeAsync(random, ids, times: 50, marks: true);
        _group.IsCold = random.Next(2) == 0;

        var cut = (await _journal.ReadAllAsync("", 0, 0)).Last;
        List<StoredEvent> scanned = [];
        while (!await ScanUntilCrashAsync())
            await ChangeAsync(random, ids, times: 5, marks: false);

        var listed = await ListAsync(reader, tag, cut);
        var byId = listed.OrderBy(each => Encoding.UTF8.GetBytes(each.Id), BytesComparer.Instance);
        Assert.Equal(byId.Select(LineOf), scanned.Select(LineOf));
        Assert.Equal(0, _group.MissedRows);

        async Task<bool> ScanUntilCrashAsync()
        {
            var from = scanned is [.., var last] ? new ScanCursor(last.Id, last.Number + 1) : ScanCursor.Start;
            await foreach (var page in new ScanReader(_journal, reader, tag, cut).ReadAsync(from))
            {
                Assert.Empty(page.Gaps);
                var committed = page.Events.Take(1 + random.Next(8 * page.Events.Count)).ToList();
                scanned.AddRange(committed);
                if (committed.Count < page.Events.Count)
                    return false;
                await ChangeAsync(random, ids, times: 5, marks: false);
            }

            return true;
        }

        static string LineOf(StoredEvent each) => $"{each.Id} {each.Number} {each.Place} {each.Event.Content.Bytes.Length}";
    }

    [Theory, Gate]
    [InlineData(3_000, 3, 300)]
    [InlineData(2, 3_000, 300)]
    [InlineData(1_000, 3, 3_000)]
    public async Task The_segments_of_a_scan_soon_fill_most_of_a_page(int ids, int eventsOfId, int bytes)
    {
        _group.RaiseLevel(JournalMachine.TenthLevel);
        for (var id = 0; id < ids; id++)
            await WriteAsync($"{id}", eventsOfId, bytes, "red");

        var pages = await new ScanReader(_journal, Reader, "", cut: long.MaxValue).ReadAsync(ScanCursor.Start).ToListAsync();

        Assert.Equal(ids * eventsOfId, pages.Sum(page => page.Events.Count));
        Assert.All(pages[^10..^1], page => Assert.True(page is { Next: null, Bytes: > JournalMachine.PageBytes / 2 }, $"{page}"));
    }

    [Fact]
    public async Task A_page_passes_a_bounded_number_of_rows_also_when_it_wants_none()
    {
        _group.RaiseLevel(JournalMachine.TenthLevel);
        await _journal.SubscribeAsync(Reader, "red", Hour, committed: 0);
        for (var write = 0; write < 20; write++)
            await WriteAsync("long", count: 300, bytes: 600, "blue");
        await WriteAsync("short", count: 1, bytes: 10, "red");
        _group.IsCold = true;

        var page = await ScanQueries.ReadPageAsync(_journal, Reader, "red", cut: long.MaxValue, ScanCursor.Start);

        Assert.Equal((0, new ScanCursor("long", JournalMachine.MaxSteps + 1)), (page.Events.Count, page.Next));
        Assert.InRange(_group.PrefetchedRows, JournalMachine.MaxSteps, JournalMachine.MaxSteps + 10);
    }

    [Fact]
    public async Task A_scan_names_the_ids_ahead_whose_kept_events_have_gone_and_none_that_it_has_passed()
    {
        _group.RaiseLevel(JournalMachine.TenthLevel);
        await _journal.SubscribeAsync(Reader, "", keepsFor: TimeSpan.Zero, committed: 0);
        foreach (var id in (string[])["a", "b", "c", "d", "e"])
            await WriteAsync(id, count: 4, bytes: 10, "red");
        foreach (var (id, to) in ((string, long)[])[("a", 4), ("b", 2), ("c", 1), ("d", 4)])
            await _journal.DeleteAsync(id, to);
        await _journal.SubscribeAsync(Reader, "", Hour, committed: 0);
        await _journal.DeleteAsync("c", 3);
        await _journal.DeleteAsync("e", 3);

        var page = await ScanQueries.ReadPageAsync(_journal, Reader, "", cut: 20, new ScanCursor("b", 3));

        Assert.Equal(["c", "d"], page.Gaps);
        Assert.Equal("b3 b4 c2 c3 c4 e1 e2 e3 e4", string.Join(' ', page.Events.Select(each => $"{each.Id}{each.Number}")));
    }

    [Theory]
    [InlineData(JournalMachine.TenthLevel, "", true)]
    [InlineData(JournalMachine.TenthLevel, "common", true)]
    [InlineData(JournalMachine.TenthLevel, "rare", false)]
    [InlineData(JournalMachine.TenthLevel, "unused", false)]
    [InlineData(JournalMachine.NinthLevel, "", false)]
    public async Task A_scan_begins_only_at_its_level_and_not_for_a_rare_tag(int level, string tag, bool begins)
    {
        _group.RaiseLevel(level);
        await WriteAsync("a", count: 875, bytes: 10, "other");
        await WriteAsync("a", count: 63, bytes: 10, "common");
        await WriteAsync("a", count: 62, bytes: 10, "rare");
        await _journal.SubscribeAsync(Reader, tag, Hour, committed: 0);

        Assert.Equal(begins ? 1_000 : null, await ScanQueries.FindCutAsync(_journal, Reader, tag, CancellationToken.None));
    }

    [Fact]
    public async Task A_subscriber_with_the_copies_of_an_old_level_reads_the_list()
    {
        _group.RaiseLevel(JournalMachine.FifthLevel);
        await _journal.SubscribeAsync(Reader, "", Hour, committed: 0);
        await WriteAsync("a", count: 3, bytes: 10, "red");
        await _journal.DeleteAsync("a", 2);
        _group.RaiseLevel(JournalMachine.TenthLevel);

        Assert.Null(await ScanQueries.FindCutAsync(_journal, Reader, "", CancellationToken.None));
    }

    private async Task ChangeAsync(Random random, string[] ids, int times, bool marks)
    {
        for (; times > 0; times--)
        {
            var id = ids[random.Next(ids.Length)];
            var bytes = random.Next(200) == 0 ? Content.MaxInline + 1 : random.Next(1 << random.Next(12));
            await WriteAsync(id, count: 1 + random.Next(1 << random.Next(6)), bytes, $"t{random.Next(3)}");
            if (random.Next(15) == 0)
                await _journal.DeleteAsync(id, random.NextInt64(_highest[id] + 1));
            if (marks && random.Next(20) == 0)
                await _journal.MarkAsync(id, 1 + random.NextInt64(_highest[id]), isSkipped: random.Next(4) > 0, by: "ann", reason: "bad");
        }
    }

    private async Task WriteAsync(string id, int count, int bytes, string tag)
    {
        (ReadOnlyMemory<byte>, IReadOnlyList<string>) next = (new byte[bytes], [tag]);
        await _journal.WriteAsync(id, _highest.GetValueOrDefault(id) + 1, [.. Enumerable.Repeat(next, count)]);
        _highest[id] = _highest.GetValueOrDefault(id) + count;
    }

    private async Task<List<StoredEvent>> ListAsync(Subscriber reader, string tag, long cut)
    {
        List<StoredEvent> events = [];
        for (var seen = 0L; seen < cut;)
        {
            var page = await _journal.ReadSliceAsync(reader, tag, seen, cut);
            events.AddRange(page.Events);
            seen = page.Seen;
        }

        return events;
    }
}
