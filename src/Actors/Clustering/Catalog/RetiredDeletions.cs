using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Sharding;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>Deletes retired groups and keyspaces. No replica runs that could commit it, so it is one write to the root.</summary>
/// <remarks>That write is a deleted <see cref="Definition"/>. So each node frees its disk as for a created group.</remarks>
internal sealed class RetiredDeletions(LocalRoot local, RootTable table, Func<GroupId, GroupHandle> clientOf, TimeProvider time)
{
    /// <summary>A node that has just started reports what it lacks within this time.</summary>
    public static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Null unless the root has a declared group or keyspace with this name, or a created one that is retired.</summary>
    public static DeclaredSet? Find(RootCopy copy, DeletionPlan plan) => DeclaredSet.In(copy)
        .Where(set => set.Name == plan.Name && set.IsKeyspace == plan.IsKeyspace)
        .FirstOrDefault(set => !set.IsCreated || RetiredIn(copy, plan) is { IsRetired: true });

    /// <summary>Throws unless the group or keyspace is retired. Changes nothing.</summary>
    public async Task<DeletionPlan> PlanAsync(DeletionPlan plan)
    {
        var copy = await ReadReportsAsync(plan).ConfigureAwait(false);
        var retired = RequireRetired(copy, plan);
        var first = retired.Records[0].Group;

        // A node without a copy may still use it, and one that was rolled back may not have registered yet.
        if (await clientOf(first).StatusAsync(Placer.StatusTimeout, asksAll: true).ConfigureAwait(false) is [_, ..] answers)
            throw Refused($"{retired.Subject} stays: it is still in the program of {Names(answers.Select(each => each.Node))}");
        return plan with
        {
            Generation = first.Generation,
            Warning = $"All data of the retired {retired.Subject} will be deleted from all nodes, for good. "
                + (plan.IsKeyspace || ReservedGroups.Contains(first)
                    ? "No program can declare this name again, not even after a rollback."
                    : "After a rollback, the group begins empty."),
        };
    }

    public async Task DeleteAsync(DeletionPlan plan)
    {
        plan = await PlanAsync(plan).ConfigureAwait(false);
        var deleted = Definition.Named(plan.Name, plan.IsKeyspace) with
        {
            Generation = plan.Generation,
            State = DefinitionState.Deleted,
            FirstRevision = GroupOperations.RevisionAt(time.GetUtcNow()),
        };
        await table.ChangeAsync(RowsFor).ConfigureAwait(false);
        if (plan.IsKeyspace)
            await new ShardMapTable(clientOf(ShardMaps.Group), plan.Name, plan.Generation).TryRemoveAsync().ConfigureAwait(false);

        IEnumerable<RootRow> RowsFor(RootCopy copy)
        {
            if (copy.Created.GetValueOrDefault(deleted.Key)?.HasDeleted(plan.Generation) is true)
                yield break;
            RequireRetired(copy, plan);
            yield return deleted.ToRow();
            if (RestoredCopy.In(copy, plan.Name)?.IsKeyspace == plan.IsKeyspace)
                yield return RestoredCopy.TombstoneOf(plan.Name);
        }
    }

    private static string Names(IEnumerable<NodeId> nodes) => string.Join(", ", nodes.Order());

    private static RetiredGroup? RetiredIn(RootCopy copy, DeletionPlan plan) =>
        RetiredGroup.In(copy).Find(each => each.Is(plan.Name, plan.IsKeyspace));

    private async Task<RootCopy> ReadReportsAsync(DeletionPlan plan)
    {
        for (var start = time.GetTimestamp(); ; await Task.Delay(Pause, time).ConfigureAwait(false))
        {
            var copy = await table.ReadAsync().ConfigureAwait(false);
            if (Find(copy, plan) is null || RetiredIn(copy, plan) is { IsRetired: true } || time.GetElapsedTime(start) > ReportTimeout)
                return copy;
        }
    }

    private RetiredGroup RequireRetired(RootCopy copy, DeletionPlan plan)
    {
        Catalog.RequireSettled(copy, local);
        var named = Definition.Named(plan.Name, plan.IsKeyspace);
        var set = Find(copy, plan) ?? throw new KeyNotFoundException($"there is no retired {named}");
        var generation = set.Generation;
        if (plan.Generation != 0 && plan.Generation != generation)
            throw Refused($"{named} is in generation {generation}, and the deletion is for {plan.Generation}: plan it again");
        var retired = RetiredIn(copy, plan);
        return retired is { IsRetired: true } ? retired : throw Refused(
            $"{named} is not retired: start {Names(retired?.Awaited ?? set.WitnessesIn(copy))} with a program that lacks it; "
            + "for a machine that is gone: actors nodes decommission --dead NAME");
    }
}
