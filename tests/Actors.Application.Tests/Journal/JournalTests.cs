using System.Text;
using Actors.Replication.Operations;

namespace Actors.Application.Tests;

/// <summary>The rules of the journal and the snapshot store, on a group whose entries are applied at once.</summary>
public sealed class JournalTests
{
    private readonly AppliedGroup _group = new(new JournalMachine());
    private readonly JournalClient _journal;

    public JournalTests() => _journal = Client();

    [Fact]
    public async Task Of_two_writers_with_one_id_only_one_succeeds()
    {
        await WriteAsync("cart", 1, "a", "b");
        var refused = await Assert.ThrowsAsync<OperationFailedException>(() => WriteAsync("cart", 2, "c"));

        Assert.Equal("event 2 of 'cart' was not stored, because the journal has events up to 2: another actor with this persistence id writes too, or did so a moment ago", refused.Message);
        Assert.Equal(["a", "b"], await ReadAsync("cart"));
    }

    [Fact]
    public async Task An_event_with_a_number_too_high_is_refused()
    {
        await Assert.ThrowsAsync<OperationFailedException>(() => WriteAsync("cart", 2, "b"));

        Assert.Equal(0, await _journal.HighestAsync("cart"));
        Assert.Empty((await _journal.ReadIdsAsync(0)).Ids);
    }

    [Fact]
    public async Task An_actor_continues_after_its_snapshot_when_the_journal_is_behind()
    {
        await _journal.SaveSnapshotAsync("cart", 15, DateTime.UtcNow, Bytes("state"));
        await WriteAsync("cart", 16, "a");

        Assert.Equal(16, await _journal.HighestAsync("cart"));
        Assert.Equal(["a"], await ReadAsync("cart"));
    }

    [Fact]
    public async Task Events_of_any_size_are_stored_together()
    {
        string[] events = ["small", new('x', 200_000), .. Enumerable.Range(0, 3_000).Select(i => $"event {i} of many")];
        await WriteAsync("cart", 1, events);

        Assert.Equal(events, await ReadAsync("cart"));
    }

    [Fact]
    public async Task A_large_event_of_the_slower_writer_is_not_seen()
    {
        var large = new string('x', 200_000);
        await WriteAsync("cart", 1, "a");
        await Assert.ThrowsAsync<OperationFailedException>(() => WriteAsync("cart", 1, large));

        Assert.Equal(["a"], await ReadAsync("cart"));
    }

    [Fact]
    public async Task Deleted_events_are_gone_with_their_parts_and_their_numbers_are_not_used_again()
    {
        await WriteAsync("cart", 1, [.. Enumerable.Range(1, 2_500).Select(i => $"{i}"), new('x', 200_000)]);
        var before = _group.Places.Count;
        await _journal.DeleteAsync("cart", long.MaxValue);

        Assert.Empty(await ReadAsync("cart"));
        Assert.Equal(2_501, await _journal.HighestAsync("cart"));
        Assert.InRange(_group.Places.Count, 1, 5);
        Assert.True(before > 5_000);
        await WriteAsync("cart", 2_502, "next");
        Assert.Equal(["next"], await ReadAsync("cart"));
    }

    [Fact]
    public async Task The_newest_snapshot_in_the_range_is_found()
    {
        var noon = new DateTime(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);
        for (var number = 1; number <= 5; number++)
            await _journal.SaveSnapshotAsync("cart", number, noon.AddHours(number), Bytes($"s{number}"));

        Assert.Equal("s5", await SnapshotAsync(Any));
        Assert.Equal("s3", await SnapshotAsync(Any with { MaxNumber = 3 }));
        Assert.Equal("s2", await SnapshotAsync(Any with { MaxTime = noon.AddHours(2) }));
        Assert.Null(await SnapshotAsync(Any with { MinNumber = 6 }));

        await _journal.DeleteSnapshotsAsync("cart", Any with { MinNumber = 4 });
        Assert.Equal("s3", await SnapshotAsync(Any));
        await _journal.SaveSnapshotAsync("cart", 3, noon, Bytes(new string('x', 200_000)));
        Assert.Equal(200_000, (await SnapshotAsync(Any))!.Length);
        await _journal.DeleteSnapshotsAsync("cart", Any);
        Assert.Null(await SnapshotAsync(Any));
        Assert.InRange(_group.Places.Count, 1, 3);
    }

    [Fact]
    public async Task Events_are_found_by_tag_and_in_the_order_of_their_commit()
    {
        await WriteAsync("a", 1, "green apple", "car");
        await WriteAsync("b", 1, "green leaf");
        await WriteAsync("a", 3, "green pear");
        await _journal.DeleteAsync("a", 2);

        var (all, last, _) = await _journal.ReadAllAsync("", 0, long.MaxValue);
        Assert.Equal([3L, 4L], all.Select(stored => stored.Place));
        Assert.Equal(4, last);
        var (green, _, _) = await _journal.ReadAllAsync("green", 3, long.MaxValue);
        Assert.Equal([("a", 3L)], green.Select(stored => (stored.Id, stored.Number)));
        Assert.Equal(["a", "b"], (await _journal.ReadIdsAsync(0)).Ids);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0, -1)]
    [InlineData(-8, 2)]
    [InlineData(-8, -2)]
    public async Task Bounds_of_zero_and_below_delete_exactly_the_snapshots_between_them(long min, long max)
    {
        for (var number = 1; number <= 3; number++)
            await _journal.SaveSnapshotAsync("cart", number, DateTime.UtcNow, Bytes("state"));

        await _journal.DeleteSnapshotsAsync("cart", Any with { MinNumber = min, MaxNumber = max });

        for (var number = 1; number <= 3; number++)
            Assert.Equal(number <= max ? null : "state", await SnapshotAsync(Any with { MinNumber = number, MaxNumber = number }));
    }

    [Fact]
    public async Task A_recovery_fails_when_events_are_deleted_between_two_of_its_pages()
    {
        await WriteAsync("cart", 1, [.. Enumerable.Repeat(new string('x', 20_000), 10)]);

        await Assert.ThrowsAsync<OperationFailedException>(async () =>
        {
            await foreach (var _ in _journal.ReplayAsync("cart", 1, 10, long.MaxValue))
                await _journal.DeleteAsync("cart", 8);
        });

        Assert.Equal([9, 10], await _journal.ReplayAsync("cart", 1, 10, long.MaxValue).Select(stored => stored.Number).ToListAsync());
    }

    [Fact]
    public async Task A_page_of_all_events_ends_where_the_next_one_begins()
    {
        for (var number = 1; number <= 20; number++)
            await WriteAsync("cart", number, new string('x', 20_000));
        var (numbers, seen, last) = (new List<long>(), 0L, long.MaxValue);
        while (seen < last)
        {
            (var page, last, seen) = await _journal.ReadAllAsync("", seen, long.MaxValue);
            Assert.InRange(page.Count, 1, 3);
            numbers.AddRange(page.Select(stored => stored.Number));
        }

        Assert.Equal(Enumerable.Range(1, 20).Select(i => (long)i), numbers);
    }

    private static SnapshotRange Any => new(0, long.MaxValue, DateTime.MinValue, DateTime.MaxValue);

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private JournalClient Client() => new(_group, TimeProvider.System, TimeSpan.FromSeconds(1));

    // The first word of an event is its tag.
    private Task WriteAsync(string id, long first, params string[] events)
        => _journal.WriteAsync(id, first, [.. events.Select(text => (Bytes(text), (IReadOnlyList<string>)[text.Split(' ')[0][..Math.Min(10, text.Split(' ')[0].Length)]]))]);

    private async Task<List<string>> ReadAsync(string id)
    {
        var (texts, next, highest) = (new List<string>(), 1L, await _journal.HighestAsync(id));
        while (next <= highest)
        {
            (var page, next) = await _journal.ReadAsync(id, next, highest);
            foreach (var stored in page)
                texts.Add(Encoding.UTF8.GetString((await _journal.FindBytesAsync(stored.Event.Content))!.Value.Span));
        }

        return texts;
    }

    private async Task<string?> SnapshotAsync(SnapshotRange range)
        => await _journal.LoadSnapshotAsync("cart", range) is { } stored ? Encoding.UTF8.GetString((await _journal.FindBytesAsync(stored.Content))!.Value.Span) : null;
}
