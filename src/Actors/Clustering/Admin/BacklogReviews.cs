using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>An operator's requests about the backlog of a group, or of all shards of a keyspace.</summary>
internal sealed class BacklogReviews(ILocalGroups node, LocalRoot? local, string name, BacklogList list)
{
    /// <summary>In a journal, chooses the items of one entity by its persistence id.</summary>
    public string? Entity { get; init; }

    private string? EntityTarget => Entity is null ? null : BacklogReview.OfEntity + Entity;

    public async Task<IReadOnlyList<BacklogItem>> ListAsync(int limit, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        var items = new List<BacklogItem>();
        await foreach (var (group, part) in PartsAsync(cancellation).ConfigureAwait(false))
        {
            var enough = (long)items.Count + limit;
            var review = new BacklogReview(part, Step: null, Id: "", From: []) { Target = EntityTarget };
            await foreach (var page in PagesAsync(group, review, cancellation).ConfigureAwait(false))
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

    /// <param name="target">Chooses the messages to this group or keyspace.</param>
    public async Task<long> ChangeAsync(StepKind step, string? id, string? target, CancellationToken cancellation)
    {
        var isForAll = id is null && target is null && Entity is null;
        if (list is BacklogList.Messages or BacklogList.Timers && (step is StepKind.Run || isForAll))
            throw GroupOperator.Refused("messages and timers run by themselves: choose paused or parked items, or drop by id or target");
        if ((target is not null || step is StepKind.Recall) && list is BacklogList.Timers or BacklogList.Effects)
            throw GroupOperator.Refused("only messages have a target: choose the list messages, parked or paused");
        if (target is not null && !Name.IsValid(target))
            throw GroupOperator.Refused("the target is no name of a group or keyspace: copy it from the list");
        if (id is { Length: not 16 })
            throw GroupOperator.Refused("the id of an item has 16 characters: copy it from the list");
        var (changed, refusal) = (0L, "");
        await foreach (var (group, part) in PartsAsync(cancellation).ConfigureAwait(false))
        {
            var review = new BacklogReview(part, step, id ?? "", []) { Target = target ?? EntityTarget };
            await foreach (var page in PagesAsync(group, review, cancellation).ConfigureAwait(false))
                (changed, refusal) = (changed + page.Changed, page.Refusal.Length > 0 ? page.Refusal : refusal);
            if (id is not null && changed > 0)
                break;      // an effect that runs again comes up in the next part of its list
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

    private async IAsyncEnumerable<(GroupOperations Group, BacklogList List)> PartsAsync(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (!Enum.IsDefined(list))
            throw GroupOperator.Refused($"{list} is no list of the backlog: choose {string.Join(", ", Enum.GetNames<BacklogList>())}");
        foreach (var group in await GroupsAsync(cancellation).ConfigureAwait(false))
        {
            foreach (var part in InnerLists.PartsOf(list))
                yield return (group, part);
        }
    }

    private static async IAsyncEnumerable<BacklogPage> PagesAsync(
        GroupOperations group, BacklogReview review, [EnumeratorCancellation] CancellationToken cancellation)
    {
        byte[] from = [];
        do
        {
            var operation = Operation.Review(review with { From = from });
            var page = BacklogPage.Decode((await group.OperateAsync(operation, cancellation).ConfigureAwait(false)).Payload);
            yield return page;
            from = page.Next;
        }
        while (from.Length > 0);
    }
}
