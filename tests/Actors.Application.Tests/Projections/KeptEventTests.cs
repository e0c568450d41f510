using Actors.Replication.Operations;

namespace Actors.Application.Tests;

public sealed class CopiedEventTests() : KeptEventTests(JournalMachine.FifthLevel, removalCommands: 50);

public sealed class EventsKeptInPlaceTests() : KeptEventTests(JournalMachine.SixthLevel, removalCommands: 25);

/// <summary>One group of the journal keeps deleted events for its subscriptions.</summary>
public abstract class KeptEventTests
{
    private const long Unknown = Subscriptions.UnknownPlace;

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly Subscriber Totals = new("totals", 1, new IdSlice(0, 1));
    private static readonly Subscriber Mails = Totals with { Projection = "mails" };

    private readonly AppliedGroup _group = new(new JournalMachine());
    private readonly JournalClient _journal;
    private readonly int _removalCommands;
    private readonly bool _canRest;

    protected KeptEventTests(int level, int removalCommands)
    {
        _group.RaiseLevel(level);
        _removalCommands = removalCommands;
        _canRest = level >= JournalMachine.SixthLevel;
        _journal = new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));
    }

    private int KeptRows => _group.Places.Count(key => (char)key[0] is 'd' or 'f' or 'q' or 'p' or 'l');

    [Fact]
    public async Task Only_a_projection_that_ran_at_the_deletion_gets_the_events_and_in_their_order()
    {
        await _journal.SubscribeAsync(Totals, "", Hour, Unknown);
        await WriteAsync("a", 1, 2);
        await WriteAsync("b", 1, 1);
        await WriteAsync("a", 3, 2);
        await _journal.DeleteAsync("a", 3);
        await _journal.SubscribeAsync(Mails, "", Hour, Unknown);

        Assert.Equal("a1 a2 b1 a3 a4", await ReadAsync(Totals));
        Assert.Equal("b1 a4", await ReadAsync(Mails));
        Assert.Equal("b1 a4", await ReadAsync(Totals with { Generation = 2 }));
        Assert.Equal(2, (await _journal.ReadAllAsync("", 0, long.MaxValue)).Events.Count);
        Assert.Equal(4, Assert.Single((await _journal.ReadAsync("a", 1, 4)).Events).Number);
    }

    [Fact]
    public async Task Nothing_is_kept_of_another_tag_or_slice_or_of_events_that_are_committed_or_skipped()
    {
        var otherSlice = new IdSlice(1 - IdSlice.Of("a", 2).Index, 2);
        await _journal.SubscribeAsync(Totals, "tag", Hour, committed: 2);
        await _journal.SubscribeAsync(Mails, "other", Hour, Unknown);
        await _journal.SubscribeAsync(new Subscriber("half", 1, otherSlice), "", Hour, Unknown);
        await WriteAsync("a", 1, 3);
        await _journal.MarkAsync("a", 3, isSkipped: true, "by", "reason");

        await _journal.DeleteAsync("a", 3);

        Assert.Equal(0, KeptRows);
        Assert.Equal("", await ReadAsync(Totals, after: 2));
        Assert.Equal("missed", await ReadAsync(Totals, after: 1));      // its target has lost a commit
    }

    [Fact]
    public async Task A_large_event_goes_when_the_last_projection_has_committed_it()
    {
        await _journal.SubscribeAsync(Totals, "", Hour, Unknown);
        await _journal.SubscribeAsync(Mails, "", Hour, Unknown);
        await WriteAsync("a", 1, 1, bytes: 200_000);
        await _journal.DeleteAsync("a", 1);

        await _journal.SubscribeAsync(Totals, "", Hour, committed: 1);
        var kept = Assert.Single((await _journal.ReadSliceAsync(Mails, "", 0, long.MaxValue)).Events);
        Assert.Equal(200_000, (await _journal.FindBytesAsync(kept.Event.Content))?.Length);
        await _journal.SubscribeAsync(Mails, "", Hour, committed: 1);

        Assert.Equal(0, KeptRows);
    }

    [Fact]
    public async Task An_event_expires_after_its_hour_and_the_projection_learns_that_it_has_missed_it()
    {
        await _journal.SubscribeAsync(Totals, "", Hour, Unknown);
        await WriteAsync("a", 1, 2);
        await _journal.DeleteAsync("a", 1);

        Assert.InRange(await ExpireAfterAsync(TimeSpan.FromMinutes(59)), TimeSpan.FromSeconds(59), TimeSpan.FromSeconds(60));
        Assert.Equal("a1 a2", await ReadAsync(Totals));
        await ExpireAfterAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(0, KeptRows);
        Assert.Equal("missed a2", await ReadAsync(Totals));
        Assert.Equal("a2", await ReadAsync(Totals, after: 1));
    }

    [Fact]
    public async Task Nothing_is_kept_for_a_projection_that_no_longer_runs_or_was_rebuilt()
    {
        await _journal.SubscribeAsync(Mails, "", Hour, Unknown);
        _group.Step = Subscription.Lapse;
        await _journal.SubscribeAsync(Totals, "", Hour, Unknown);
        _group.Step = TimeSpan.FromMilliseconds(1);
        await WriteAsync("a", 1, 1);
        await _journal.DeleteAsync("a", 1);
        Assert.Equal("missed", await ReadAsync(Mails));
        Assert.Equal("a1", await ReadAsync(Totals));

        await _journal.SubscribeAsync(Totals with { Generation = 2 }, "", Hour, Unknown);
        await _journal.ExpireKeptEventsAsync(Hour);

        Assert.Equal(0, KeptRows);
        Assert.Equal("", await ReadAsync(Totals with { Generation = 2 }));
    }

    [Fact, Gate]
    public async Task Many_events_are_kept_read_and_removed_in_short_steps()
    {
        const int Events = 50_000;
        await _journal.SubscribeAsync(Totals, "", Hour, Unknown);
        for (var first = 1; first <= Events; first += 50)
            await WriteAsync("a", first, 50, bytes: first < 1_000 ? 5_000 : 8);
        await _journal.DeleteAsync("a", Events);

        Assert.Equal(string.Join(' ', Enumerable.Range(1, Events).Select(number => $"a{number}")), await ReadAsync(Totals));
        var commands = _group.Commands.Count;
        await _journal.SubscribeAsync(Totals, "", Hour, committed: Events / 2);
        await ExpireAfterAsync(Hour);

        Assert.InRange(_group.Commands.Count - commands, _removalCommands, _removalCommands + 5);
        Assert.DoesNotContain(_group.Places, key => (char)key[0] is 'd' or 'f' or 'b' or 'e');
    }

    [Fact]
    public async Task From_the_sixth_level_on_a_subscription_at_rest_lapses_only_after_a_deletion()
    {
        await _journal.SubscribeAsync(Totals, "", Hour, Unknown, mayRest: true);
        Assert.Equal(_canRest, await _journal.IsAtRestAsync(Totals));
        _group.Step = Subscription.Lapse;
        await WriteAsync("a", 1, 2);

        await _journal.DeleteAsync("a", 1);
        Assert.Equal(_canRest ? "a1 a2" : "missed a2", await ReadAsync(Totals));
        Assert.False(await _journal.IsAtRestAsync(Totals));

        await WriteAsync("a", 3, 1);
        await _journal.DeleteAsync("a", 2);
        Assert.StartsWith("missed", await ReadAsync(Totals));
    }

    [Fact]
    public async Task Below_its_level_a_group_takes_no_subscription()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.ThirdLevel);

        await Assert.ThrowsAsync<OperationFailedException>(
            () => new JournalClient(group, TimeProvider.System, Hour).SubscribeAsync(Totals, "", Hour, Unknown));

        Assert.Empty(group.State);
        Assert.Equal("12 is not a command of this version", (await group.TrySubmitAsync(group.Commands[0])).Error);
    }

    private Task WriteAsync(string id, int first, int count, int bytes = 8) => _journal.WriteAsync(
        id, first, [.. Enumerable.Repeat<(ReadOnlyMemory<byte>, IReadOnlyList<string>)>((new byte[bytes], ["tag"]), count)]);

    private Task<TimeSpan> ExpireAfterAsync(TimeSpan time)
    {
        _group.Step = time;
        return _journal.ExpireKeptEventsAsync(Hour);
    }

    private async Task<string> ReadAsync(Subscriber subscriber, long after = 0)
    {
        var words = new List<string>();
        for (var last = long.MaxValue; after < last;)
        {
            var page = await _journal.ReadSliceAsync(subscriber, "", after, long.MaxValue);
            if (page.MissesEvents)
                words.Add("missed");
            words.AddRange(page.Events.Select(stored => $"{stored.Id}{stored.Number}"));
            (after, last) = (page.Seen, page.Last);
        }

        return string.Join(' ', words);
    }
}
