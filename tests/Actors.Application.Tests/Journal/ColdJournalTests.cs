using Actors.Replication;

namespace Actors.Application.Tests;

/// <summary>A journal that is larger than the memory. The same journal in memory is the oracle.</summary>
public sealed class ColdJournalTests
{
    private static readonly SnapshotRange Newest = new(0, long.MaxValue, DateTime.MinValue, DateTime.MaxValue);

    private readonly AppliedGroup _group = new(new JournalMachine()) { Step = TimeSpan.FromMilliseconds(50) };
    private readonly JournalClient _journal;

    public ColdJournalTests() => _journal = new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));

    [Theory, Gate]
    [Seeds(10)]
    public async Task Each_query_finds_its_rows_prefetched_and_gives_the_same_answers(int seed)
    {
        var random = new Random(seed);
        var highest = new long[1 + random.Next(200)];
        for (var level = JournalMachine.SecondLevel; level <= JournalMachine.SixthLevel; level++)
        {
            _group.RaiseLevel(level);
            for (var write = random.Next(200); write > 0; write--)
                await ChangeAsync(random, highest);
        }

        var warm = await ReadEverythingAsync(highest.Length);
        _group.IsCold = true;

        Assert.Equal(warm, await ReadEverythingAsync(highest.Length));
        Assert.Equal(0, _group.MissedRows);
        Assert.True(_group.PrefetchedRows > 0);
    }

    [Theory]
    [InlineData(10, EventPrefetch.MaxEvents)]
    [InlineData(20_000, 4)]
    public async Task A_prefetch_reads_little_more_than_its_page_holds(int eventBytes, int mostEvents)
    {
        const int OtherRows = 10;
        _group.RaiseLevel(JournalMachine.SixthLevel);
        for (var id = 0; id < 300; id++)
            await _journal.WriteAsync($"{id}", 1, [(new byte[eventBytes], [])]);
        _group.IsCold = true;

        var (events, _, seen) = await _journal.ReadAllAsync("", 0, long.MaxValue);

        Assert.InRange(events.Count, 1, mostEvents);
        Assert.Equal((events.Count, 0), (seen, _group.MissedRows));
        Assert.InRange(_group.PrefetchedRows, events.Count, mostEvents + OtherRows);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(2_000)]
    public async Task Only_the_first_page_of_a_query_waits_for_its_events(int eventBytes)
    {
        const int Events = 1_000;
        _group.RaiseLevel(JournalMachine.SixthLevel);
        for (var id = 0; id < Events; id++)
            await _journal.WriteAsync($"{id}", 1, [(new byte[eventBytes], [])]);
        _group.IsCold = true;
        await _journal.ReadAllAsync("", 0, 0);      // empties the cache
        _group.ReadsAhead = true;
        var (_, _, seen) = await _journal.ReadAllAsync("", 0, long.MaxValue);
        var ofFirstPage = _group.PrefetchedRows;

        while (seen < Events / 2)
            (_, _, seen) = await _journal.ReadAllAsync("", seen, long.MaxValue);

        var rowsOfList = 2 * Events / EventLists.BlockPlaces;
        Assert.InRange(_group.PrefetchedRows - ofFirstPage, 0, rowsOfList);
        Assert.Equal(0, _group.MissedRows);
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 8)]
    public void With_slow_syncs_a_few_writes_wait_for_no_other(bool syncsSlowly, int commands)
    {
        var sent = 0;
        var never = new TaskCompletionSource<ReadOnlyMemory<byte>>().Task;
        var batches = new WriteBatches(Submit, new HeldGroup(_group, never)) { SyncsSlowly = syncsSlowly };

        for (var id = 0; id < 8; id++)
        {
            var command = new Wire.ByteWriter();
            command.Byte((byte)JournalRequest.Write);
            _ = batches.SubmitAsync($"{id}", command);
        }

        Assert.Equal(commands, sent);

        Task<ReadOnlyMemory<byte>> Submit(Wire.ByteWriter command)
        {
            sent++;
            return never;
        }
    }

    [Fact]
    public async Task A_near_group_gets_one_command_at_a_time()
    {
        var sent = 0;
        var never = new TaskCompletionSource<ReadOnlyMemory<byte>>().Task;
        var answer = Task.FromResult<ReadOnlyMemory<byte>>(new byte[16]);
        var batches = new WriteBatches(_ => ++sent == 1 ? answer : never, new StoppedTime());
        var command = new Wire.ByteWriter();
        command.Byte((byte)JournalRequest.Write);
        await batches.SubmitAsync("first", command);

        for (var id = 0; id < 8; id++)
            _ = batches.SubmitAsync($"{id}", command);

        Assert.Equal(2, sent);
    }

    [Fact]
    public void The_heartbeats_of_fast_failover_are_never_prefetched_because_they_change_a_field() =>
        Assert.Equal(QueryReads.InPlace, new JournalMachine().ReadsOf([(byte)JournalRequest.ReadGroups]));

    private async Task ChangeAsync(Random random, long[] highest)
    {
        var item = random.Next(highest.Length);
        var id = $"{item}";
        var count = 1 + random.Next(1 << random.Next(5));
        (ReadOnlyMemory<byte>, IReadOnlyList<string>) next = (new byte[random.Next(1 << random.Next(13))], [$"t{random.Next(3)}"]);
        await _journal.WriteAsync(id, highest[item] + 1, [.. Enumerable.Repeat(next, count)]);
        highest[item] += count;
        if (random.Next(10) == 0)
            await _journal.SaveSnapshotAsync(id, highest[item], DateTime.UnixEpoch, new byte[100]);
        if (random.Next(20) == 0)
            await _journal.DeleteAsync(id, random.NextInt64(highest[item]));
    }

    private async Task<List<string>> ReadEverythingAsync(int ids)
    {
        List<string> lines = [.. (await _journal.ReadIdsAsync(0)).Ids];
        foreach (var id in Enumerable.Range(0, ids).Select(item => $"{item}"))
        {
            var (highest, events) = await _journal.RecoverAsync(id, 1, long.MaxValue, long.MaxValue);
            lines.Add($"{id} up to {highest}, snapshot {(await _journal.LoadSnapshotAsync(id, Newest))?.Number}");
            lines.AddRange(await events.Select(LineOf).ToListAsync());
        }

        foreach (var (tag, slice) in ((string, IdSlice)[])[("", default), ("t1", default), ("", new IdSlice(1, 3))])
        {
            for (var (seen, last) = (0L, 1L); seen < last;)
            {
                (var page, last, seen) = await _journal.ReadAllAsync(tag, seen, long.MaxValue, slice);
                lines.AddRange(page.Select(LineOf));
            }
        }

        return lines;

        static string LineOf(StoredEvent stored) => $"{stored.Id} {stored.Number} {stored.Event.Content.Bytes.Length}";
    }

    private sealed class StoppedTime : TimeProvider
    {
        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
