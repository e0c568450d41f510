using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Persistence.Tests;

public sealed class DiskReserveTests
{
    [Fact]
    public void A_full_journal_takes_only_deletions_its_layout_the_roster_and_subscriptions() => Assert.Equal(
        [
            JournalRequest.DeleteEvents, JournalRequest.DeleteSnapshots, JournalRequest.Found, JournalRequest.ChangeRoster,
            JournalRequest.Subscribe, JournalRequest.ExpireKeptEvents, JournalRequest.DropKeptEvents, JournalRequest.DiscardImport,
        ],
        Enum.GetValues<JournalRequest>().Where(request => !new JournalMachine().AddsData([(byte)request])));

    [Fact]
    public void The_offsets_of_handlers_use_the_reserve() =>
        Assert.False(((IStateMachine)new ProjectionControl()).AddsData([(byte)TypedRequest.Project]));
}
