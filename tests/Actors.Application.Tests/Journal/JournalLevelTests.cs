using System.Text;
using Actors.Replication.Operations;

namespace Actors.Application.Tests;

/// <summary>What the second level of the journal adds, and that the first level stays as earlier versions apply it.</summary>
public sealed class JournalLevelTests
{
    private const string Secret = "street and birthday";

    private static readonly byte[] Large = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(Secret, 10_000)));

    private readonly AppliedGroup _group = new(new JournalMachine());
    private readonly JournalClient _journal;

    public JournalLevelTests() => _journal = new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Only_a_journal_that_is_founded_at_the_second_level_keeps_ids_apart(int level, bool isSeparate)
    {
        _group.RaiseLevel(level);
        await _journal.FoundAsync(1, isSeparate: true);
        _group.RaiseLevel(2);
        await _journal.FoundAsync(1, isSeparate: true);

        Assert.Equal(new JournalLayout(1, 2, isSeparate), await _journal.LayoutAsync());
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task After_an_accepted_loss_places_continue_above_all_that_the_lost_events_had(int level, bool jumps)
    {
        _group.Step = TimeSpan.FromDays(50 * 365);      // log time is the time since 1970
        _group.RaiseLevel(level);
        _group.Step = TimeSpan.FromMilliseconds(1);
        _group.AcceptLoss();

        await _journal.WriteAsync("cart", 1, [(default, [])]);

        var (events, _, _) = await _journal.ReadAllAsync("", 0, long.MaxValue);
        Assert.Equal(jumps, Assert.Single(events).Place > JournalMachine.RestoredFrom);
    }

    [Fact]
    public async Task A_loss_moves_the_places_also_when_log_time_is_behind_them()
    {
        _group.Step = TimeSpan.FromDays(50 * 365);
        _group.RaiseLevel(2);
        _group.Step = TimeSpan.Zero;
        for (var number = 1; number <= 2; number++)
        {
            _group.AcceptLoss();
            await _journal.WriteAsync("cart", number, [(default, [])]);
        }

        var (events, _, _) = await _journal.ReadAllAsync("", 0, long.MaxValue);
        Assert.InRange(events[1].Place - events[0].Place, 1_000_000_000, 1_000_000_100);
    }

    [Fact]
    public async Task No_row_and_no_published_change_keeps_the_bytes_or_tags_of_what_was_deleted()
    {
        _group.RaiseLevel(2);
        await _journal.WriteAsync("cart", 1, [(Large, [Secret]), (Large.AsMemory(0, 100), [Secret])]);
        await _journal.WriteAsync("cart", 3, [(Large.AsMemory(0, 32_000), []), (Large.AsMemory(0, 32_000), [])]);      // sent in parts
        await Assert.ThrowsAsync<OperationFailedException>(() => _journal.WriteAsync("cart", 1, [(Large, [])]));
        await _journal.SaveSnapshotAsync("cart", 2, DateTime.UtcNow, Large);
        await _journal.SaveSnapshotAsync("cart", 2, DateTime.UtcNow, Large);
        Assert.True(HasSecret());

        await _journal.DeleteAsync("cart", long.MaxValue);
        await _journal.DeleteSnapshotsAsync("cart", new SnapshotRange(0, 2, DateTime.MinValue, DateTime.MaxValue));

        Assert.False(HasSecret());
    }

    [Fact]
    public async Task A_deletion_removes_the_uploads_that_were_given_up()
    {
        _group.RaiseLevel(2);
        await _journal.WriteAsync("cart", 1, [(Large, [])]);
        var firstPart = _group.Commands[0];
        await _group.TrySubmitAsync(firstPart);
        await _group.TrySubmitAsync(firstPart);
        await _journal.DeleteAsync("cart", 1);
        Assert.True(HasSecret());       // their clients may still be sending

        _group.Step = 2 * Uploads.Patience;
        await _journal.DeleteAsync("cart", 1);

        Assert.False(HasSecret());
    }

    private bool HasSecret() => _group.State.SelectMany(row => new[] { row.Key, row.Value })
        .Concat(_group.Changes.Select(change => change.Payload.ToArray()))
        .Any(bytes => bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Secret)) >= 0);
}
