using System.Text;
using Actors.Persistence.Failover;
using Actors.Persistence.Import;
using Actors.Replication.Operations;

namespace Actors.Application.Tests;

/// <summary>The steps of an import in the journal's state machine.</summary>
public sealed class ImportCommandTests
{
    private readonly AppliedGroup _group = new(new JournalMachine());
    private readonly JournalClient _journal;
    private readonly ImportWriter _owner;

    public ImportCommandTests()
    {
        _journal = new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));
        _owner = new ImportWriter(_journal, token: 1);
    }

    [Fact]
    public async Task An_import_waits_for_the_sixth_level()
    {
        _group.RaiseLevel(JournalMachine.FifthLevel);
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => _owner.ClaimAsync(switches: false));
        Assert.EndsWith("15 is not a command of this version", refusal.Message);
    }

    [Fact]
    public async Task Only_the_owner_changes_the_journal_and_nobody_imports_after_the_switch()
    {
        _group.RaiseLevel(JournalMachine.SixthLevel);
        await _owner.ClaimAsync(switches: false);
        var successor = new ImportWriter(_journal, token: 2);
        await successor.ClaimAsync(switches: true);
        Func<Task>[] changes =
        [
            () => PutAsync(_owner), () => _journal.WriteAsync("cart", 1, [(new byte[1], [])]), () => _journal.SkipAsync("cart", 3),
            () => _journal.SaveSnapshotAsync("cart", 1, DateTime.UnixEpoch, new byte[1]), () => _journal.DeleteAsync("cart", 1),
        ];
        foreach (var change in changes)
            await Assert.ThrowsAsync<OperationFailedException>(change);

        await successor.SwitchAsync(default);
        Assert.Equal(ImportPhase.Switched, (await _owner.ClaimAsync(switches: false)).Phase);
        await Assert.ThrowsAsync<OperationFailedException>(() => PutAsync(_owner));
        await Assert.ThrowsAsync<OperationFailedException>(() => PutAsync(successor));
        Assert.Equal(0, await _journal.HighestAsync("cart"));

        static async Task PutAsync(ImportWriter writer)
        {
            await writer.PutAsync(new Row("cart", 1, new byte[1]) { Place = 1 });
            await writer.FlushAsync();
        }
    }

    [Fact]
    public async Task Sums_and_the_discard_wait_for_the_seventh_level()
    {
        _group.RaiseLevel(JournalMachine.SixthLevel);
        await _owner.ClaimAsync(switches: false);
        var sum = await Assert.ThrowsAsync<OperationFailedException>(() => _owner.SetEventSumAsync("cart", 1));
        Assert.EndsWith("16 is not a step of an import", sum.Message);
        var discard = await Assert.ThrowsAsync<OperationFailedException>(() => DiscardAsync(ImportPhase.Importing, 0));
        Assert.EndsWith("16 is not a command of this version", discard.Message);
    }

    [Fact]
    public async Task A_discard_removes_only_what_its_sender_has_seen_and_no_offset_is_used_again()
    {
        _group.RaiseLevel(JournalMachine.SeventhLevel);
        await Assert.ThrowsAsync<OperationFailedException>(() => DiscardAsync(ImportPhase.None, 0));
        await _owner.ClaimAsync(switches: true);
        await _owner.SwitchAsync(default);
        await _journal.WriteAsync("cart", 1, [(new byte[Content.MaxInline + 1], ["tag"])]);
        await _journal.SaveSnapshotAsync("cart", 1, DateTime.UnixEpoch, new byte[1]);
        await Assert.ThrowsAsync<OperationFailedException>(() => DiscardAsync(ImportPhase.Importing, 0));
        await Assert.ThrowsAsync<OperationFailedException>(() => DiscardAsync(ImportPhase.Switched, ImportCommand.OffsetGap));

        await DiscardAsync(ImportPhase.Switched, ImportCommand.OffsetGap + 1);
        Assert.Equal("cghxy", string.Concat(_group.State.Select(pair => (char)pair.Key[0])));
        await _owner.ClaimAsync(switches: true);
        await _owner.SwitchAsync(default);
        Assert.Equal((2 * ImportCommand.OffsetGap) + 1, (await _journal.ReadAllAsync("", 0, 0)).Last);
    }

    [Fact]
    public async Task A_discard_keeps_the_roster()
    {
        _group.RaiseLevel(JournalMachine.SeventhLevel);
        await _owner.ClaimAsync(switches: false);
        var terms = new Terms(1, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(3), []);
        await _group.TrySubmitAsync(new RosterCommand(RosterAction.Announce, "n1", "n1") { Terms = terms, Members = ["n1"] }.ToCommand());

        await DiscardAsync(ImportPhase.Importing, 0);

        var roster = await _group.TryQueryAsync(new RosterQuery(Key: 1, Answers: 2, Version: 0, new HeartbeatMark(3, 0)).ToArray());
        Assert.Contains("n1", Encoding.UTF8.GetString(roster.Payload.Span), StringComparison.Ordinal);
    }

    [Theory]
    [Seeds(50)]
    public async Task Events_that_come_and_go_in_any_order_are_listed_in_order_and_leave_nothing_behind(int seed)
    {
        var (random, expected) = (new Random(seed), new List<Row>());
        string[] ids = ["a", "b", "c"], tags = ["", "red", "blue"];
        _group.RaiseLevel(JournalMachine.SeventhLevel);
        await _owner.ClaimAsync(switches: false);
        for (var step = 0; step < 300; step++)
        {
            var content = new byte[random.Next(30) == 0 ? Content.MaxInline + 1 : 8];
            random.NextBytes(content);
            var row = new Row(ids[random.Next(3)], random.Next(1, 10 + (step / 4)), content)
            {
                Place = random.Next(1, 20 + step),
                Tags = [.. tags.Skip(1).Where(_ => random.Next(2) == 0)],
            };
            var removed = expected.Count > 0 && random.Next(4) == 0 ? expected[random.Next(expected.Count)] : null;
            await (removed is null ? _owner.PutAsync(row) : _owner.RemoveAsync(removed));
            row = removed ?? row;
            expected.RemoveAll(other => other.Place == row.Place || (other.Id, other.Number) == (row.Id, row.Number));
            expected.AddRange(removed is null ? [row] : []);
            await (random.Next(20) == 0 ? _owner.FlushAsync() : Task.CompletedTask);
        }

        Assert.Equal(expected.Count, (await _owner.SwitchAsync(default)).Events);
        foreach (var tag in tags)
        {
            var listed = expected.Where(row => tag.Length == 0 || row.Tags.Contains(tag)).OrderBy(row => row.Place);
            var (page, _, _) = await _journal.ReadAllAsync(tag, 0, long.MaxValue);
            Assert.Equal(listed.Select(row => (row.Place, row.Id, row.Number)), page.Select(each => (each.Place, each.Id, each.Number)));
        }

        foreach (var id in ids)
        {
            var (_, events) = await _journal.RecoverAsync(id, 1, long.MaxValue, long.MaxValue);
            var places = expected.Where(row => row.Id == id).OrderBy(row => row.Number).Select(row => row.Place);
            Assert.Equal(places, await events.Select(each => each.Place).ToListAsync());
            var sum = expected.Where(row => row.Id == id).Sum(row => IdSummary.HashOfEvent(row.Place, row.Content));
            Assert.Equal(sum, (await new ImportTarget(_journal).SummaryAsync(id)).EventSum);
            await _journal.DeleteAsync(id, long.MaxValue);
        }

        Assert.DoesNotContain(_group.State, pair => (char)pair.Key[0] is 'e' or 'b' or 'w' or 'm' or 'p');
    }

    private async Task DiscardAsync(ImportPhase seen, long lastPlace) => await _journal.SubmitAsync(DiscardCommand.Of(seen, lastPlace));
}
