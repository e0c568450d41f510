using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>Deletes created groups and keyspaces. A deletion is a state in the root, so it outlives the command and every node.</summary>
/// <remarks>Each group commits it first. So no replica answers a write after the deletion, even if it cannot hear the root.</remarks>
internal sealed class Deletions(ILocalGroups self, ClusterMetadata metadata, RetiredDeletions retired, Catalog catalog)
{
    private const int NamedGroups = 5;

    /// <summary>Finds out whether the groups can commit a deletion. Changes nothing.</summary>
    public async Task<DeletionPlan> PlanAsync(string name, bool isKeyspace)
    {
        var plan = new DeletionPlan(name, isKeyspace);
        if (await FindAsync(plan).ConfigureAwait(false) is not { } target)
            return await retired.PlanAsync(plan).ConfigureAwait(false);
        var stuck = await StuckOfAsync(target).ConfigureAwait(false);
        return plan with
        {
            Generation = target.Generation,
            IsForced = stuck.Count > 0,
            Warning = $"All data of {target} will be deleted from all nodes, for good." + (stuck.Count == 0 ? ""
                : $" {CannotCommit(stuck)}. Replicas that are only cut off may still answer writes, and these are lost too."),
        };
    }

    /// <summary>Ends when the root has recorded the end of the deletion. Nothing changes when the call is refused.</summary>
    public async Task DeleteAsync(DeletionPlan plan)
    {
        var target = await FindAsync(plan).ConfigureAwait(false);
        if (target is null)
            await retired.DeleteAsync(plan).ConfigureAwait(false);
        if (target is null or { IsDeleted: true })
            return;
        if (!plan.IsForced && target.State is DefinitionState.Live && await StuckOfAsync(target).ConfigureAwait(false) is [_, ..] stuck)
            throw Refused($"{target} stays. {CannotCommit(stuck)}: start the missing nodes, or force the deletion");
        var state = plan.IsForced ? DefinitionState.Forced : DefinitionState.Deleting;
        try
        {
            await metadata.Table.ChangeAsync(copy => Raised(copy, target with { State = state })).ConfigureAwait(false);
            await EndAsync(target, default).ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            throw new OperationFailedException(Outcome.Unknown, $"the deletion of {target} has not ended, and may continue: {e.Message}");
        }
    }

    /// <summary>Continues the deletions that have begun. The leader of the root runs it.</summary>
    public Task EndAsync(CancellationToken stop) => Task.WhenAll(metadata.Local.Copy.Created.Values
        .Where(each => each.State is DefinitionState.Deleting or DefinitionState.Forced).Select(each => EndAsync(each, stop)));

    // A group without a record has never served.
    private static List<GroupId> GroupsOf(RootCopy copy, Definition target) => [.. copy.Groups.Keys.Where(target.Has)];

    private static string CannotCommit(List<GroupId> stuck) =>
        $"Too few nodes answer to commit the deletion in {string.Join(", ", stuck.Take(NamedGroups).Select(group => group.Name))}"
        + (stuck.Count > NamedGroups ? $" and {stuck.Count - NamedGroups} more shards" : "");

    /// <summary>Null for what a program has declared: see <see cref="RetiredDeletions"/>.</summary>
    private async Task<Definition?> FindAsync(DeletionPlan plan)
    {
        var named = Definition.Named(plan.Name, plan.IsKeyspace);
        if (catalog.IsConfigured(named))
        {
            throw Refused(!plan.IsKeyspace && self.Replication.IsShard(named.Group)
                ? $"{named} is a shard: delete its keyspace, or merge it into another shard"
                : $"{named} is part of the configuration of {self.Id}: only what was created or is retired can be deleted");
        }

        await catalog.Released.CopyAsync().ConfigureAwait(false);
        var copy = await metadata.Table.ReadAsync().ConfigureAwait(false);
        Catalog.RequireSettled(copy, metadata.Local);
        if (RetiredDeletions.Find(copy, plan) is not null)
            return null;
        return copy.Created.GetValueOrDefault(named.Key) switch
        {
            { } found when found.Generation == plan.Generation || (plan.Generation == 0 && !found.IsDeleted) => found,
            { IsDeleted: false } other =>
                throw Refused($"{named} is in generation {other.Generation}, and the deletion is for {plan.Generation}: plan it again"),
            _ => throw new KeyNotFoundException($"there is no created {named}, and no retired one"),
        };
    }

    private async Task<List<GroupId>> StuckOfAsync(Definition target)
    {
        var answers = await AskAsync(GroupsOf(metadata.Local.Copy, target), OperationKind.MayDelete, default).ConfigureAwait(false);
        return [.. answers.Where(answer => answer.Revision is null).Select(answer => answer.Group)];
    }

    private Task<(GroupId Group, long? Revision)[]> AskAsync(List<GroupId> groups, OperationKind kind, CancellationToken stop) =>
        Task.WhenAll(groups.Select(async group =>
            (group, await self.ClientOf(group).Operations.DeleteAsync(kind, group.Generation, stop).ConfigureAwait(false))));

    // A group may begin meanwhile, for example by a split. Another round then asks it too.
    private async Task EndAsync(Definition target, CancellationToken stop)
    {
        for (var before = metadata.Local.Copy; before.Created[target.Key] is var now && !now.HasDeleted(target.Generation);)
        {
            Catalog.RequireSettled(before, metadata.Local);
            var groups = GroupsOf(before, target);
            var answers = await AskAsync(groups, OperationKind.Delete, stop).ConfigureAwait(false);
            List<GroupId> stuck = [.. answers.Where(answer => answer.Revision is null).Select(answer => answer.Group)];
            if (stuck.Count > 0 && now.State is not DefinitionState.Forced)
                throw new OperationFailedException(Outcome.Unknown, CannotCommit(stuck));
            if (target.IsKeyspace && before.Group(ShardMaps.Group) is not null)
            {
                var map = new ShardMapTable(self.ClientOf(ShardMaps.Group), target.Name, target.Generation);
                await map.TryRemoveAsync().ConfigureAwait(false);
            }

            var record = Definition.Named(target.Name, target.IsKeyspace) with
            {
                Generation = target.Generation,
                State = DefinitionState.Deleted,
                FirstRevision = answers.Select(answer => answer.Revision ?? 0).Append(target.FirstRevision).Max(),
            };
            before = await metadata.Table.ChangeAsync(copy => GroupsOf(copy, target).Except(groups).Any() ? [] : Raised(copy, record))
                .ConfigureAwait(false);
        }
    }

    private IEnumerable<RootRow> Raised(RootCopy copy, Definition next)
    {
        Catalog.RequireSettled(copy, metadata.Local);
        return copy.Created[next.Key] is var now && now.Generation == next.Generation && now.State < next.State ? [next.ToRow()] : [];
    }
}
