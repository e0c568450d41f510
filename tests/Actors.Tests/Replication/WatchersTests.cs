using System.Text;
using System.Threading.Channels;
using Actors.Replication;
using Actors.Storage;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class WatchersTests
{
    [Fact]
    public void The_ring_holds_the_newest_changes_and_reports_the_index_after_which_it_is_complete() =>
        Gen.Select(Gen.Int[1, 5], Gen.Int[0, 2].Array[0, 20], Gen.Int[0, 25]).Sample((capacity, steps, after) =>
        {
            var ring = new EventRing(capacity);
            var all = new List<GroupEvent>();
            var index = 0;
            foreach (var step in steps)
            {
                index += step;      // 0: another key of the same command
                if (index == 0)
                    continue;
                all.Add(Event(index, $"k{all.Count}"));
                ring.Add(all[^1]);
            }

            Assert.Equal(all.Where(e => e.Index > Math.Max(after, ring.CompleteAfter)).Select(Content), ring.After(Math.Max(after, ring.CompleteAfter), default).Select(Content));

            static (long, string, string) Content(GroupEvent e) => (e.Index, Convert.ToHexString(e.Key.Span), Convert.ToHexString(e.Payload.Span));
            Assert.Equal(all.Count == 0 ? 0 : all[^1].Index, ring.Latest);
            Assert.True(all.Count(e => e.Index > ring.CompleteAfter) <= capacity);
            Assert.True(all.Count > capacity || ring.CompleteAfter == 0, "what fits is not forgotten");
        });

    [Fact]
    public void The_ring_returns_only_keys_with_the_prefix()
    {
        var ring = new EventRing(10);
        ring.Add(Event(1, "a/1"));
        ring.Add(Event(2, "b/1"));
        ring.Add(Event(3, "a/2"));
        Assert.Equal([1L, 3L], ring.After(0, "a/"u8.ToArray()).Select(e => e.Index));
    }

    [Fact]
    public void A_watcher_gets_the_changes_after_its_start()
    {
        var (ring, watchers) = New(10);
        ring.Add(Event(1, "old"));
        var channel = Watch(watchers, after: null);
        ring.Add(Event(2, "new"));
        watchers.Push();
        watchers.Push();
        Assert.Equal([2], Read(channel));
    }

    [Fact]
    public void A_watcher_that_resumes_gets_the_changes_that_it_missed()
    {
        var (ring, watchers) = New(10);
        for (var i = 1; i <= 3; i++)
            ring.Add(Event(i, "k"));
        Assert.Equal([2, 3], Read(Watch(watchers, after: 1)));
    }

    [Fact]
    public void A_watcher_that_asks_for_changes_that_are_no_longer_held_is_told_where_it_can_begin()
    {
        var (ring, watchers) = New(2);
        for (var i = 1; i <= 5; i++)
            ring.Add(Event(i, "k"));
        Assert.Equal(3, Oldest(Watch(watchers, after: 2)));
        Assert.Equal([4, 5], Read(Watch(watchers, after: 3)));
    }

    [Fact]
    public void After_a_restart_a_watch_can_begin_only_at_the_recovered_index()
    {
        var (ring, watchers) = New(2);
        ring.StartAfter(7);
        Assert.Equal(7, Oldest(Watch(watchers, after: 6)));
        var channel = Watch(watchers, after: 7);
        ring.Add(Event(8, "k"));
        watchers.Push();
        Assert.Equal([8], Read(channel));
    }

    [Fact]
    public void The_watch_of_a_slow_watcher_ends_and_the_others_go_on()
    {
        var (ring, watchers) = New(10);
        var (slow, fast) = (Watch(watchers, after: null, room: 1), Watch(watchers, after: null));
        ring.Add(Event(1, "k"));
        watchers.Push();
        ring.Add(Event(2, "k"));
        watchers.Push();
        Assert.Equal([1], Read(slow));
        Assert.Equal(1, Oldest(slow));
        ring.Add(Event(3, "k"));
        watchers.Push();
        Assert.Equal([1, 2, 3], Read(fast));
        Assert.Empty(Read(slow));
    }

    [Fact]
    public void The_watch_ends_when_a_burst_is_too_large_for_its_buffer_so_that_no_change_is_missing()
    {
        var (ring, watchers) = New(2);
        var channel = Watch(watchers, after: null);
        for (var i = 1; i <= 3; i++)
            ring.Add(Event(i, "k"));
        watchers.Push();
        Assert.Empty(Read(channel));
        Assert.Equal(1, Oldest(channel));
    }

    [Fact]
    public void A_watcher_that_has_left_gets_nothing_more()
    {
        var (ring, watchers) = New(10);
        var channel = Watch(watchers, after: null);
        watchers.Remove(channel.Writer);
        ring.Add(Event(1, "k"));
        watchers.Push();
        Assert.Empty(Read(channel));
        Assert.False(channel.Reader.Completion.IsCompleted);
    }

    [Fact]
    public void A_watcher_of_keys_that_seldom_change_gets_its_position_in_time_to_resume_from_it()
    {
        var (ring, watchers) = New(10);
        var channel = Channel.CreateBounded<GroupEvent>(100);
        watchers.Add(new Subscribe("quiet/"u8.ToArray(), 0, channel.Writer) { WithPositions = true });
        var last = 0L;
        for (var i = 1; i <= 1_000; i++)
        {
            ring.Add(Event(i, "other"));
            watchers.Push();
            while (channel.Reader.TryRead(out var position))
            {
                Assert.True(position is { IsPosition: true, Key.Length: 0 });
                last = position.Index;
            }

            Assert.True(last >= ring.CompleteAfter, $"at {i} the watch has come to {last}, and nothing before {ring.CompleteAfter} is held");
        }
    }

    [Fact]
    public void Held_changes_are_read_back_with_the_state_that_they_were_stored_with() =>
        Gen.Select(Gen.Int[1, 8], Gen.Int[0, 5].Array[0, 20]).Sample((capacity, rounds) =>
        {
            var store = new InMemoryStore();
            var ring = new EventRing(capacity);
            ring.Load(store, Entries.Keys.Events, 0);
            var index = 0L;
            foreach (var changes in rounds)
            {
                for (var i = 0; i < changes; i++)
                    ring.Add(Event(++index, $"k{index}"));
                index++;        // an entry that publishes nothing
                var writes = new WriteSet();
                ring.SaveTo(writes, Entries.Keys.Events, index);
                store.Write(writes, sync: false);
                var held = (ring.CompleteAfter, Text: string.Join(' ', ring.After(0, default).Select(e => $"{e.Index} {e.Key.Length}")));
                ring.Add(Event(index + 1, "lost in a crash"));
                ring = new EventRing(capacity);
                ring.Load(store, Entries.Keys.Events, index);
                Assert.Equal(held, (ring.CompleteAfter, string.Join(' ', ring.After(0, default).Select(e => $"{e.Index} {e.Key.Length}"))));
            }

            Assert.True(store.Scan(Table.State, Entries.Keys.Events.Of([]), Entries.Keys.Events.End).Count() <= capacity + 2);
        });

    [Fact]
    public void A_burst_of_changes_stays_in_memory_and_a_restarted_replica_begins_after_it()
    {
        var (store, ring) = (new InMemoryStore(), new EventRing(5));
        foreach (var change in (GroupEvent[])[Event(1, "before"), Event(3, "burst") with { Payload = new byte[EventRing.MaxRecordBytes] }, Event(5, "after")])
        {
            var writes = new WriteSet();
            ring.Add(change);
            ring.SaveTo(writes, Entries.Keys.Events, change.Index + 1);     // after an entry that changes nothing
            Assert.InRange(writes.Bytes, 1, 200);
            store.Write(writes, sync: false);
        }

        var restarted = new EventRing(5);
        restarted.Load(store, Entries.Keys.Events, 6);
        Assert.Equal([1, 3, 5], ring.After(0, default).Select(change => change.Index));
        Assert.Equal((3, 5), (restarted.CompleteAfter, Assert.Single(restarted.After(0, default)).Index));
    }

    [Fact]
    public void Stored_changes_that_do_not_belong_to_the_state_are_not_used()
    {
        var (store, ring, writes) = (new InMemoryStore(), new EventRing(5), new WriteSet());
        ring.Add(Event(1, "a"));
        ring.SaveTo(writes, Entries.Keys.Events, 1);
        store.Write(writes, sync: false);
        var later = new EventRing(5);
        later.Load(store, Entries.Keys.Events, 9);       // a program that stores no changes has continued up to this index
        Assert.Equal((9L, 9L), (later.CompleteAfter, later.Latest));
    }

    [Fact]
    public void All_watches_end_when_the_replica_stops()
    {
        var (_, watchers) = New(10);
        var channel = Watch(watchers, after: null);
        watchers.CompleteAll();
        Assert.True(channel.Reader.Completion.IsCompletedSuccessfully);
    }

    private static (EventRing Ring, Watchers Watchers) New(int capacity)
    {
        var ring = new EventRing(capacity);
        return (ring, new Watchers(ring));
    }

    private static Channel<GroupEvent> Watch(Watchers watchers, long? after, int room = 100)
    {
        var channel = Channel.CreateBounded<GroupEvent>(room);
        watchers.Add(new Subscribe(default, after, channel.Writer));
        return channel;
    }

    private static List<long> Read(Channel<GroupEvent> channel)
    {
        var indexes = new List<long>();
        while (channel.Reader.TryRead(out var change))
            indexes.Add(change.Index);
        return indexes;
    }

    private static long Oldest(Channel<GroupEvent> channel) => Assert.IsType<CompactedException>(channel.Reader.Completion.Exception?.InnerException).Oldest;

    private static GroupEvent Event(long index, string key) => new(index, Encoding.UTF8.GetBytes(key), default);
}
