using System.Text;

namespace Actors.Application.Tests;

/// <summary>From the third level on, writes share commands and events share rows. The fifth level spares ids that write seldom.</summary>
public sealed class SharedRowTests
{
    private static readonly string[] Tags = ["secret red", "secret blue", ""];

    private readonly AppliedGroup _group = new(new JournalMachine());
    private readonly JournalClient _journal;

    public SharedRowTests() => _journal = new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));

    [Theory]
    [InlineData(JournalMachine.SecondLevel, 520)]
    [InlineData(JournalMachine.ThirdLevel, 12)]
    public async Task A_refused_write_fails_no_other_and_a_lower_level_gets_the_writes_singly(int level, int mostCommands)
    {
        _group.RaiseLevel(level);
        var ids = Enumerable.Range(0, 500);

        var stored = await HeldGroup.TogetherAsync(
            _group, ids, (journal, i) => journal.WriteAsync($"{i}", i % 7 > 0 ? 1 : 2, [(default, [])]));

        Assert.Equal(ids.Select(i => i % 7 > 0), stored);
        Assert.Equal(ids.Where(i => i % 7 > 0).Select(i => $"{i}").Order(), (await ListAsync("", 0)).Select(each => each.Id).Order());
        Assert.InRange(_group.Commands.Count, 1, mostCommands);
    }

    [Fact]
    public async Task Of_two_writers_in_one_command_only_the_first_succeeds()
    {
        _group.RaiseLevel(JournalMachine.ThirdLevel);
        var stored = await HeldGroup.TogetherAsync(_group, "abcc", (journal, id) => journal.WriteAsync($"{id}", 1, [(default, [])]));
        Assert.Equal([true, true, true, false], stored);
        Assert.Equal(3, _group.Commands.Count);
    }

    [Fact]
    public async Task A_full_command_with_many_tags_wakes_only_the_queries_that_it_concerns()
    {
        _group.RaiseLevel(JournalMachine.ThirdLevel);
        await HeldGroup.TogetherAsync(
            _group, Enumerable.Range(0, 500), (journal, i) => journal.WriteAsync($"{i}", 1, [(default, [$"buyer {i}", $"shop {i}"])]));

        var topics = _group.Changes.Select(change => Topics.Decode(change.Payload)).ToList();
        Assert.All(topics, Assert.NotEmpty);
        Assert.Single(topics, each => each.Contains(Topics.OfTag("shop 300")));
    }

    [Fact]
    public async Task A_deletion_does_not_pass_a_waiting_write()
    {
        _group.RaiseLevel(JournalMachine.ThirdLevel);
        await HeldGroup.TogetherAsync(
            _group, "abc-", (journal, id) => id == '-' ? journal.DeleteAsync("c", 1) : journal.WriteAsync($"{id}", 1, [(default, [])]));
        Assert.Equal(["a", "b"], (await ListAsync("", 0)).Select(each => each.Id));
    }

    [Fact]
    public async Task A_deletion_finds_a_forgotten_upload_although_an_earlier_one_found_none()
    {
        _group.RaiseLevel(JournalMachine.ThirdLevel);
        await _journal.SkipAsync("cart", 1);
        await _journal.DeleteAsync("cart", 1);
        byte[] firstPart = [(byte)JournalRequest.AddPart, .. new byte[12], 6, 0, 0, 0, .. "secret"u8];
        Assert.Equal(Replication.Outcome.Ok, (await _group.TrySubmitAsync(firstPart)).Outcome);
        _group.Step = 2 * Uploads.Patience;

        await _journal.DeleteAsync("cart", 1);

        AssertGone("secret");
    }

    [Theory]
    [InlineData(JournalMachine.ThirdLevel, 5_000, 1, 0)]
    [InlineData(JournalMachine.FifthLevel, 5_000, 1, 16)]
    [InlineData(JournalMachine.FifthLevel, 5_000, 8, 0)]
    [InlineData(JournalMachine.FifthLevel, 900, 1, 1)]
    public async Task At_the_fifth_level_a_short_write_after_a_pause_stores_no_earlier_event(int level, int pauseMs, int events, int alone)
    {
        _group.Step = TimeSpan.FromDays(1);
        _group.RaiseLevel(level);
        _group.Step = TimeSpan.FromMilliseconds(pauseMs);
        foreach (var write in Enumerable.Range(1, 16).Select(number => new Event("cart", number, 0, [])).Chunk(events))
            await _journal.WriteAsync("cart", write[0].Number, [.. write.Select(each => each.Encode())]);

        Assert.Equal(alone, _group.Places.Count(key => key[0] == JournalKeys.Event("cart"u8, 1)[0]));
        Assert.Equal(16, (await _journal.ReadAsync("cart", 1, 16)).Events.Count);
    }

    [Theory, Gate]
    [Seeds(30)]
    public async Task A_journal_that_reaches_the_level_answers_like_a_list_and_keeps_nothing_that_is_deleted(int seed)
    {
        var (random, model, skipped) = (new Random(seed), new List<Event>(), new HashSet<Event>());
        _group.RaiseLevel(JournalMachine.SecondLevel);
        for (var (step, rise) = (0, random.Next(40)); step < 80; step++)
        {
            if (step == rise)
                _group.RaiseLevel(JournalMachine.ThirdLevel);
            if (step == rise + 20)
                _group.RaiseLevel(JournalMachine.FifthLevel);
            _group.Step = TimeSpan.FromMilliseconds(random.Next(1_000));
            var id = $"{random.Next(4)}";
            var highest = await _journal.HighestAsync(id);
            switch (random.Next(12))
            {
                case 0 or 1:
                    var to = random.NextInt64(highest + 2);
                    await _journal.DeleteAsync(id, to);
                    Assert.All(model.Where(each => each.Id == id && each.Number <= to).TakeLast(9), each => AssertGone(each.Name));
                    model.RemoveAll(each => each.Id == id && each.Number <= to);
                    break;
                case 2 when model.Count > 0:
                    var marked = model[random.Next(model.Count)];
                    await _journal.MarkAsync(marked.Id, marked.Number, !skipped.Remove(marked) && skipped.Add(marked), "by", "secret");
                    break;
                case 3:
                    await _journal.SkipAsync(id, highest + random.Next(12));
                    break;
                case 4 when random.Next(4) == 0:
                    _group.AcceptLoss();
                    break;
                default:
                    var events = Enumerable.Range(1, 1 + random.Next(1 << random.Next(8))).Select(i => new Event(
                        id, highest + i, random.Next(random.Next(5) == 0 ? 900 : 30), random.GetItems(Tags, random.Next(3)))).ToList();
                    await _journal.WriteAsync(id, highest + 1, [.. events.Select(each => each.Encode())]);
                    model.AddRange(events);
                    break;
            }

            var (tag, live) = (Tags[random.Next(Tags.Length)], model.Except(skipped).ToList());
            var (listed, replayed) =
                (await ListAsync(tag, 0), await _journal.ReplayAsync(id, 1, long.MaxValue, long.MaxValue).ToListAsync());
            Assert.Equal(live.Where(each => tag == "" || each.Tags.Contains(tag)).Select(each => each.Name), listed.Select(NameOf));
            Assert.Equal(live.Where(each => each.Id == id).Select(each => each.Name), replayed.Select(NameOf));
            if (listed.Count > 0 && random.Next(listed.Count) is var seen)
                Assert.Equal(listed.Skip(seen + 1).Select(NameOf), (await ListAsync(tag, listed[seen].Place)).Select(NameOf));
        }

        for (var id = 0; id < 4; id++)
            await _journal.DeleteAsync($"{id}", long.MaxValue);
        AssertGone("secret");
        Assert.DoesNotContain(_group.Places, key => key[0] == JournalKeys.Block(0)[0]);
    }

    private static string NameOf(StoredEvent stored) => Encoding.UTF8.GetString(stored.Event.Content.Bytes.Span).TrimEnd();

    private void AssertGone(string text) => Assert.DoesNotContain(
        _group.State, row => Encoding.Latin1.GetString([.. row.Key, .. row.Value]).Contains(text, StringComparison.Ordinal));

    private async Task<List<StoredEvent>> ListAsync(string tag, long seen)
    {
        var events = new List<StoredEvent>();
        for (var last = long.MaxValue; seen < last;)
        {
            (var page, last, seen) = await _journal.ReadAllAsync(tag, seen, long.MaxValue);
            events.AddRange(page);
        }

        return events;
    }

    private sealed record Event(string Id, long Number, int Bytes, string[] Tags)
    {
        public string Name => $"secret {Id} {Number}.";

        public (ReadOnlyMemory<byte>, IReadOnlyList<string>) Encode() => (Encoding.UTF8.GetBytes(Name.PadRight(Bytes)), Tags);
    }
}
