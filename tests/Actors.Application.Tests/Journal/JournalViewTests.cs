using System.Text;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Application.Tests;

/// <summary>What an operator sees of a journal with three groups, and the marks of its events.</summary>
public sealed class JournalViewTests
{
    private static readonly DateTime Time = new(2027, 1, 2, 3, 4, 5, DateTimeKind.Utc);

    private readonly AppliedGroup[] _applied = [.. Enumerable.Range(0, 3).Select(_ => new AppliedGroup(new JournalMachine()))];
    private readonly JournalGroups _groups;
    private readonly JournalView _view;

    public JournalViewTests()
    {
        foreach (var group in _applied)
            group.RaiseLevel(JournalMachine.SecondLevel);
        _groups = new JournalGroups([.. _applied.Select(ClientOf)], "groups");
        _view = new JournalView(_groups, []);
    }

    [Theory, Gate]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_pages_of_ids_have_each_id_with_the_prefix_once_and_in_the_order_of_their_bytes(int seed)
    {
        var random = new Random(seed);
        string[] letters = ["a", "b", "/", "\0", "\uFF5E", "\U0001F600"];       // the last two are in another order as UTF-16
        var ids = Enumerable.Range(0, 500)
            .Select(i => string.Concat(random.GetItems(letters, 1 + random.Next(5))) + new string('x', i % 2 * 900))
            .Distinct().OrderBy(id => Convert.ToHexString(Encoding.UTF8.GetBytes(id)), StringComparer.Ordinal).ToList();
        foreach (var id in ids)
            await WriteAsync(id, 1, "{}");

        foreach (var (prefix, limit) in letters.Append("").Append("none").SelectMany(prefix => new[] { (prefix, 7), (prefix, 1_000) }))
        {
            List<string> found = [];
            for (var hasMore = true; hasMore;)
            {
                (var page, hasMore) = await _view.IdsAsync(prefix, found.LastOrDefault(""), limit, onlyWithSkipped: false, default);
                Assert.InRange(page.Count, hasMore ? 1 : 0, limit);
                found.AddRange(page.Select(entry => entry.Id));
            }

            Assert.Equal(ids.Where(id => id.StartsWith(prefix, StringComparison.Ordinal)), found, StringComparer.Ordinal);
        }
    }

    [Fact]
    public async Task An_event_shows_its_time_manifests_tags_and_payload_although_no_type_has_that_name()
    {
        var journal = await _groups.WriterAsync("cart");
        await journal.WriteAsync("cart", 1, [(Event("{\"a\":1}"u8.ToArray()), ["red", "green"]), ("damaged"u8.ToArray(), [])]);

        var (records, next) = await _view.RecordsAsync(RecordKind.Event, "cart", 0, 10, default);

        var (whole, damaged) = (records[0], records[1]);
        Assert.Equal((1, Time, 7), (whole.Number, whole.Time, whole.Size));
        Assert.Equal((77, "No.Type", "v2"), (whole.Serializer, whole.Manifest, whole.AdapterManifest));
        Assert.Equal(["red", "green"], whole.Tags);
        Assert.Equal("{\"a\":1}", TextOf(whole));
        Assert.Equal((null, null, "damaged"), (damaged.Time, damaged.Serializer, TextOf(damaged)));
        Assert.Null(next);
    }

    [Theory, Gate]
    [InlineData(0)]
    [InlineData(Content.MaxInline)]
    [InlineData(JournalLimits.MaxListedPayloadBytes)]
    [InlineData(JournalLimits.MaxListedPayloadBytes + 1)]
    [InlineData(1_000_000)]
    public async Task A_payload_of_any_size_can_be_read_and_a_page_has_only_the_size_of_a_large_one(int size)
    {
        var payload = new byte[size];
        new Random(size).NextBytes(payload);
        var journal = await _groups.WriterAsync("cart");
        await journal.WriteAsync("cart", 1, [(Event(payload), [])]);
        await journal.SaveSnapshotAsync("cart", 1, Time, Snapshot(payload));

        foreach (var kind in Enum.GetValues<RecordKind>())
        {
            var record = Assert.Single((await _view.RecordsAsync(kind, "cart", 0, 10, default)).Records);
            Assert.Equal((size, Time, "No.Type"), (record.Size, record.Time, record.Manifest));
            Assert.Equal(size <= JournalLimits.MaxListedPayloadBytes ? payload : null, record.Payload?.ToArray());
            var whole = new ByteWriter();
            await foreach (var part in (await _view.PayloadAsync(kind, "cart", 1, default))!.Parts)
                whole.Raw(part.Span);
            Assert.Equal(payload, whole.ToArray());
            Assert.Null(await _view.PayloadAsync(kind, "cart", 0, default));
        }
    }

    [Theory, Gate]
    [InlineData(10, 4)]
    [InlineData(20_000, 100)]
    [InlineData(200_000, 100)]
    public async Task Pages_of_records_are_bounded_and_together_have_all_that_is_not_deleted(int size, int limit)
    {
        var journal = await _groups.WriterAsync("cart");
        for (var number = 1; number <= 12; number++)
        {
            await journal.WriteAsync("cart", number, [(Event(new byte[size]), [])]);
            await journal.SaveSnapshotAsync("cart", number, Time, Snapshot(new byte[size]));
        }

        await journal.DeleteAsync("cart", 2);
        await journal.DeleteSnapshotsAsync("cart", new SnapshotRange(0, 2, DateTime.MinValue, DateTime.MaxValue));

        Assert.Equal(new JournalId("cart", 12, 2, 12, 0), Assert.Single((await _view.IdsAsync("", "", 10, false, default)).Ids));
        foreach (var kind in Enum.GetValues<RecordKind>())
        {
            List<long> numbers = [];
            for (long? next = 0; next is { } from;)
            {
                (var records, next) = await _view.RecordsAsync(kind, "cart", from, limit, default);
                Assert.InRange(records.Count, 1, 5);
                numbers.AddRange(records.Select(record => record.Number));
            }

            Assert.Equal(Enumerable.Range(3, 10).Select(number => (long)number), numbers);
        }
    }

    [Fact]
    public async Task An_event_keeps_who_marked_it_when_and_why_and_a_repeated_mark_changes_nothing()
    {
        await WriteAsync("cart", 1, "a", "b");
        await WriteAsync("other", 1, "a");
        _applied[_groups.IndexOf("cart")].Step = TimeSpan.FromMinutes(1);

        await MarkAsync(2, true, "first");
        await MarkAsync(2, true, "again");
        Assert.Equal([new JournalId("cart", 2, 0, null, 1)], await WithSkippedAsync());
        var marks = (await MarkAsync(2, false, "repaired"))!;

        Assert.Equal([(true, "ops", "first"), (false, "ops", "repaired")], marks.Select(mark => (mark.Skipped, mark.By, mark.Reason)));
        Assert.Equal(TimeSpan.FromMinutes(2), marks[1].Time - marks[0].Time);
        Assert.Empty(await WithSkippedAsync());
        Assert.Null(await MarkAsync(3, true, "no such event"));
        for (var round = 0; round < SkipMarks.MaxKept; round++)
            marks = (await MarkAsync(2, round % 2 == 0, $"{round}"))!;
        Assert.Equal(Enumerable.Range(0, SkipMarks.MaxKept).Select(round => $"{round}"), marks.Select(mark => mark.Reason));
        Assert.Equal(["a", "b"], (await _view.RecordsAsync(RecordKind.Event, "cart", 0, 10, default)).Records.Select(TextOf));
    }

    [Fact]
    public async Task A_deletion_removes_the_marks_with_their_event()
    {
        await WriteAsync("cart", 1, "a", "b");
        await MarkAsync(1, true, "has a birthday");
        await MarkAsync(2, true, "unreadable");

        await (await _groups.WriterAsync("cart")).DeleteAsync("cart", 1);

        Assert.Equal(1, Assert.Single(await WithSkippedAsync()).Skipped);
        Assert.DoesNotContain(_applied.SelectMany(group => group.State), row => row.Value.AsSpan().IndexOf("birthday"u8) >= 0);
        Assert.Null(await MarkAsync(1, false, ""));
    }

    [Fact]
    public async Task A_group_at_the_first_level_refuses_a_mark_as_earlier_versions_do()
    {
        await WriteAsync("cart", 1, "a");
        await MarkAsync(1, true, "why");
        var old = new AppliedGroup(new JournalMachine());
        await ClientOf(old).WriteAsync("cart", 1, [(default, [])]);

        var reply = await old.TrySubmitAsync(_applied[_groups.IndexOf("cart")].Commands[^1]);

        Assert.Equal((Outcome.Failed, "9 is not a command of this version"), (reply.Outcome, reply.Error));
        Assert.Single((await ClientOf(old).ReadAsync("cart", 1, 1)).Events);
    }

    private static JournalClient ClientOf(AppliedGroup group) => new(group, TimeProvider.System, TimeSpan.FromSeconds(1));

    private static string TextOf(JournalRecord record) => Encoding.UTF8.GetString(record.Payload!.Value.Span);

    private static ReadOnlyMemory<byte> Event(byte[] payload)
    {
        var content = new ByteWriter();
        content.Int64(Time.Ticks);
        content.Text("writer");
        content.Text("v2");
        content.Raw(Snapshot(payload).Span);
        return content.Memory;
    }

    private static ReadOnlyMemory<byte> Snapshot(byte[] payload)
    {
        var content = new ByteWriter();
        content.Int32(77);
        content.Text("No.Type");
        content.Raw(payload);
        return content.Memory;
    }

    private async Task WriteAsync(string id, long first, params string[] texts) => await (await _groups.WriterAsync(id))
        .WriteAsync(id, first, [.. texts.Select(text => (Event(Encoding.UTF8.GetBytes(text)), (IReadOnlyList<string>)["tag"]))]);

    private Task<IReadOnlyList<SkipMark>?> MarkAsync(long number, bool isSkipped, string reason)
        => _view.MarkAsync("cart", number, isSkipped, "ops", reason, default);

    private async Task<IReadOnlyList<JournalId>> WithSkippedAsync()
        => (await _view.IdsAsync("", "", 10, onlyWithSkipped: true, default)).Ids;
}
