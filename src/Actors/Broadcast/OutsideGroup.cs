using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>A group with fixed members, on a node that is not one of them. So all nodes can have the same settings.</summary>
internal sealed class OutsideGroup(BroadcastSettings settings, NodeId self) : IBroadcastGroup
{
    public BroadcastSettings Settings => settings;

    /// <summary>One line that says where to turn to.</summary>
    public string Refusal =>
        $"{self} is not a member of broadcast group '{settings.Id}', which has the fixed members {string.Join(", ", settings.Members)}"
        + $": turn to one of them, or {BroadcastTroubles.ChangeMembers(settings)}";

    /// <summary>One line for the operator of this node.</summary>
    public string Trouble =>
        $"{self} hears nothing of broadcast group '{settings.Id}', which has the fixed members {string.Join(", ", settings.Members)}: "
        + BroadcastTroubles.ChangeMembers(settings);

    public Task<(BroadcastResult Result, MessageId Id)> TryBroadcastAsync(ReadOnlyMemory<byte> payload) =>
        Task.FromResult((BroadcastResult.NotAMember, default(MessageId)));

    /// <summary>Ends at once, because this node will never deliver a message.</summary>
    public IAsyncEnumerable<Delivered> ListenAsync(long? after = null, CancellationToken cancellation = default) =>
        AsyncEnumerable.Empty<Delivered>();

    public Task<BroadcastView> MembersAsync() =>
        Task.FromResult(new BroadcastView(1, [.. settings.Members.Select(node => new ParticipantId(node, 0))], IsWhole: true));

    public Task<string> JoinAsync(NodeId node) => Task.FromResult(Refusal);

    public Task<string> RemoveAsync(NodeId node) => Task.FromResult(Refusal);
}
