using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Application.Tests.Erasing;

/// <summary>The ledger of erasures, applied to the journal's state machine.</summary>
public sealed class ErasureLedgerTests
{
    private readonly AppliedGroup _group = new(new JournalMachine()) { HasWallTime = true };

    private JournalClient Journal => field ??= new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));

    private ErasureJournal Ledger => new(Journal);

    [Fact]
    public async Task Without_an_erasure_there_is_nothing_to_do()
    {
        _group.RaiseLevel(JournalMachine.TenthLevel);
        await Journal.WriteAsync("a", 1, [(new byte[1], [])]);

        Assert.Equal(default, await Journal.ReadUpkeepAsync());
    }

    [Fact]
    public async Task The_erasures_of_the_ninth_level_are_found_at_the_tenth_and_leave_no_work_once_they_are_complete()
    {
        string[] ids = [.. Enumerable.Range(100, ListedErasure.PerCommand + 3).Select(number => $"e{number}")];
        _group.RaiseLevel(JournalMachine.NinthLevel);
        await Journal.WriteAsync("kept", 1, [(new byte[1], [])]);
        foreach (var id in ids)
            await EraseAsync(id);
        Assert.Empty(await Ledger.ReadOpenAsync());
        var early = await Assert.ThrowsAsync<OperationFailedException>(() => Ledger.NoteListedAsync([]));
        Assert.EndsWith("20 is not a command of this version", early.Message);

        _group.RaiseLevel(JournalMachine.TenthLevel);
        var open = await Ledger.ReadOpenAsync();

        Assert.Equal(ids, open.Select(erasure => erasure.Id));
        await Ledger.CompleteAsync(open);
        while (await Ledger.ReadUnlistedAsync(after: "") is [_, ..] some)
            await Ledger.NoteListedAsync(some);
        Assert.Equal(default, await Journal.ReadUpkeepAsync());
    }

    [Fact]
    public async Task An_entity_that_is_erased_again_during_a_purge_stays_open_and_unlisted()
    {
        _group.RaiseLevel(JournalMachine.TenthLevel);
        await EraseAsync("a");
        var open = await Ledger.ReadOpenAsync();
        var unlisted = await Ledger.ReadUnlistedAsync(after: "");

        await EraseAsync("a");
        await Ledger.CompleteAsync(open);
        await Ledger.NoteListedAsync(unlisted);

        Assert.True(await Ledger.ReadAsync("a") is { Open.Mark: 2, IsListed: false });
    }

    private async Task EraseAsync(string id)
    {
        var start = await Journal.Entities.ReadStartAsync(id);
        var events = new ByteWriter();
        await Journal.AddEventsAsync(events, [(ErasureMark.Create(timestamp: 1), [])]);
        await Journal.Entities.CommitAsync(id, new EntityCommit
        {
            PersistenceId = Encoding.UTF8.GetBytes(id),
            Head = start.Head,
            Highest = start.Highest,
            FirstEvent = start.Highest + 1,
            Events = events.Memory,
            Erasure = start.Highest + 1,
        });
    }
}
