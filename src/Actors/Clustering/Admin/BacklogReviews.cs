using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>An operator's requests about the backlog of a group, or of all shards of a keyspace.</summary>
internal sealed class BacklogReviews(ILocalGroups node, LocalRoot? local, string name, BacklogList list)
{
    public async Task<IReadOnlyList<BacklogItem>> ListAsync(int limit, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        var items = new List<BacklogItem>();
        foreach (var group in await GroupsAsync(cancellation).ConfigureAwait(false))
        {
            var enough = (long)items.Count + limit;
            await foreach (var page in PagesAsync(group, null, "", cancellation).ConfigureAwait(false))
            {
                items.AddRange(page.Items);
                if (items.Count >= enough)
                    break;
            }
        }

        var root = local?.Copy ?? RootCopy.Empty;
        var copy = RestoredCopy.In(root, name) ?? RestoredCopy.In(root, ShardNames.OwnerOf(new GroupId(name)).Keyspace);
        var warning = list is BacklogList.Paused or BacklogList.Parked ? copy?.BacklogWarning : null;
        return [.. items.OrderBy(item => item.Time).Take(limit).Select(item => item with { Warning = warning ?? "" })];
    }

    public async Task<long> ChangeAsync(StepKind step, string? id, CancellationToken cancellation)
    {
        if (list is BacklogList.Messages or BacklogList.Timers && (step is StepKind.Run || id is null))
            throw GroupOperator.Refused("messages and timers run by themselves: choose paused or parked items, or drop one by its id");
        if (id is { Length: not 16 })
            throw GroupOperator.Refused("the id of an item has 16 characters: copy it from the list");
        var (changed, refusal) = (0L, "");
        foreach (var group in await GroupsAsync(cancellation).ConfigureAwait(false))
        {
            await foreach (var page in PagesAsync(group, step, id ?? "", cancellation).ConfigureAwait(false))
                (changed, refusal) = (changed + page.Changed, page.Refusal.Length > 0 ? page.Refusal : refusal);
        }

        return refusal.Length == 0 ? changed : throw GroupOperator.Refused($"{changed} items are done, and others stay, such as {refusal}");
    }

    private async Task<IEnumerable<GroupOperations>> GroupsAsync(CancellationToken cancellation)
    {
        if (node.Replication.FindKeyspace(name) is not { } keyspace)
            return [node.Replication.Find(new GroupId(name)).Operations];
        await keyspace.PositionAsync(default, cancellation).ConfigureAwait(false);      // waits for the map
        return keyspace.Shards.Select(shard => node.ClientOf(shard).Operations);
    }

    private async IAsyncEnumerable<BacklogPage> PagesAsync(
        GroupOperations group, StepKind? step, string id, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await group.DescribeAsync(looksForKeys: false, cancellation).ConfigureAwait(false);     // waits for the level
        byte[] from = [];
        do
        {
            var operation = Operation.Review(new BacklogReview(list, step, id, from));
            var page = BacklogPage.Decode((await group.OperateAsync(operation, cancellation).ConfigureAwait(false)).Payload);
            yield return page;
            from = page.Next;
        }
        while (from.Length > 0);
    }
}
