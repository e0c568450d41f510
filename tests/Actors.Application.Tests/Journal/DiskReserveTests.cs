using Actors.Hosting.Projections;
using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Typed;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

public sealed class DiskReserveTests
{
    [Theory, Gate]
    [InlineData(32L << 20, HealthStatus.Healthy)]
    [InlineData(1L << 50, HealthStatus.Degraded)]
    public async Task A_node_is_degraded_while_its_disk_is_full(long reserve, HealthStatus expected)
    {
        await using var cluster = new MixedCluster();

        var node = await cluster.StartProgramAsync(isNode: true, builder =>
        {
            builder.Configuration["Actors:DiskReserve"] = $"{reserve}";
            builder.AddActors("diary", _ => { });
        });

        Assert.Equal(expected, (await MixedCluster.HealthAsync(node, "disk")).Status);
    }

    [Fact]
    public void A_full_journal_takes_only_deletions_its_layout_the_roster_subscriptions_and_steps_of_purges_and_moves() => Assert.Equal(
        [
            JournalRequest.DeleteEvents, JournalRequest.DeleteSnapshots, JournalRequest.Found, JournalRequest.ChangeRoster,
            JournalRequest.Subscribe, JournalRequest.ExpireKeptEvents, JournalRequest.DropKeptEvents, JournalRequest.DiscardImport,
            JournalRequest.ChangeErasures, JournalRequest.Move, JournalRequest.ChangeClaims, JournalRequest.SettleTransactions,
        ],
        Enum.GetValues<JournalRequest>().Where(request => !new JournalMachine().AddsData([(byte)request])));

    [Fact]
    public void A_full_journal_takes_no_new_claim_and_lets_an_index_be_dropped()
    {
        var journal = new JournalMachine();
        Assert.Equal(
            [ClaimStep.Take, ClaimStep.Add],
            Enum.GetValues<ClaimStep>().Where(step => journal.AddsData([(byte)JournalRequest.ChangeClaims, (byte)step])));
        Assert.Equal(
            [IndexCommand.Drop],
            Enum.GetValues<IndexCommand>().Where(command => !journal.AddsData([(byte)JournalRequest.ChangeIndex, (byte)command])));
    }

    [Fact]
    public void The_offsets_of_handlers_use_the_reserve() =>
        Assert.False(((IStateMachine)new ProjectionControl()).AddsData([(byte)TypedRequest.Project]));
}
