using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>Keeps the broadcast groups of this node's configuration at their sizes, while nodes restart, leave and come.</summary>
/// <param name="broadcast">The groups.</param>
/// <param name="time">Measures how long an answer may take.</param>
internal sealed class BroadcastMoves(BroadcastHandle broadcast, TimeProvider time)
{
    /// <summary>A participant or a client that restarts never answers.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private IEnumerable<BroadcastSettings> Groups => broadcast.Groups.Select(id => broadcast.Group(id).Settings);

    /// <summary>At most one step in each group with agreed views. Every node calls it about once a second.</summary>
    /// <param name="leaving">The nodes that leave.</param>
    /// <param name="dead">The nodes that are gone for good, also those that have left.</param>
    /// <param name="candidates">The nodes that may replace them, the best first. A group waits if all its free ones are down.</param>
    /// <param name="holders">The leaving nodes that still hold copies. They run on, so a group of all nodes keeps them.</param>
    /// <returns>One line for each group that waits. Only the members of a group know why it does.</returns>
    public async Task<IReadOnlyList<string>> RoundAsync(
        IReadOnlyCollection<NodeId> leaving, IReadOnlyCollection<NodeId> dead, IReadOnlyList<NodeId> candidates,
        IReadOnlyCollection<NodeId> holders)
    {
        var waiting = new List<string>();
        foreach (var group in Groups.Where(group => group.MayJoin is not null && group.Includes(broadcast.Node)))
        {
            var step = group.AllNodes
                ? broadcast.MoveAsync(group.Id, [.. leaving.Except(holders)], [.. dead], [broadcast.Node])
                : broadcast.MoveAsync(group.Id, [.. leaving], [.. dead], [.. candidates]);
            if (await AnswerAsync(step, otherwise: "its participant does not answer").ConfigureAwait(false) is { Length: > 0 } reason)
                waiting.Add($"broadcast group '{group.Id}': {reason}");
        }

        return waiting;
    }

    /// <summary>The groups with agreed views that have a node, by the register. A group that has not begun has its founders.</summary>
    /// <exception cref="OperationFailedException">The register does not answer, or holds something else than a view.</exception>
    public async Task<IReadOnlyList<GroupId>> AgreedGroupsWithAsync(NodeId node)
    {
        var groups = new List<GroupId>();
        foreach (var group in Groups.Where(group => group.MayJoin is not null))
        {
            if ((await MembersAsync(group).ConfigureAwait(false)).Contains(node))
                groups.Add(group.Id);
        }

        return groups;
    }

    /// <summary>The groups with fixed members that have a node. They cannot move.</summary>
    public IReadOnlyList<BroadcastSettings> FixedGroupsWith(NodeId node) =>
        [.. Groups.Where(group => group.HasFixedMembers && group.Members.Contains(node))];

    private async Task<IReadOnlyList<NodeId>> MembersAsync(BroadcastSettings group)
    {
        var unknown = $"the members of broadcast group '{group.Id}' are not known";
        var (_, view) = await AnswerAsync(broadcast.ReadViewAsync(group.Id), otherwise: null).ConfigureAwait(false)
            ?? throw new OperationFailedException(Outcome.Unavailable, $"{unknown}: too few of the nodes that hold the views answer");
        try
        {
            return view.IsEmpty ? group.Members : BroadcastCodec.DecodeView(view).Nodes;
        }
        catch (MalformedException e)
        {
            throw new OperationFailedException(Outcome.Failed, $"{unknown}: the register holds no view: {e.Message}");
        }
    }

    private async Task<T> AnswerAsync<T>(Task<T> answer, T otherwise)
    {
        await ((Task)answer.WaitAsync(Patience, time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer.IsCompleted ? await answer.ConfigureAwait(false) : otherwise;
    }
}
