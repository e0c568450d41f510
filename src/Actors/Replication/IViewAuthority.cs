using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>A request of a replica to the authority that holds its group's views.</summary>
internal abstract record AuthorityRequest(GroupId Group);

/// <summary>An empty data folder is ready to found the group. The first view begins when all of <paramref name="Members"/> have sent this.</summary>
internal sealed record FoundGroup(
    GroupId Group, NodeId Node, Incarnation Incarnation, IReadOnlyList<NodeId> Members, int MinInView, GroupLimits Limits)
    : AuthorityRequest(Group)
{
    public static readonly StoredRefusal Begun = new("is being founded by {0};", TextPosition.Anywhere);

    /// <summary>The refusal while these other members found the group.</summary>
    public static StoredRefusal BegunBy(IEnumerable<NodeId> members) => Begun.With($"[{string.Join(", ", members)}]");
}

/// <summary>A data folder without a membership asks to become a learner in the next view.</summary>
internal sealed record TakeIn(GroupId Group, NodeId Node, Incarnation Incarnation) : AuthorityRequest(Group);

/// <summary>Replaces the view of epoch <paramref name="Expected"/> by <paramref name="Next"/>, if it still is the present view.</summary>
internal sealed record ChangeView(GroupId Group, Epoch Expected, View Next) : AuthorityRequest(Group);

/// <summary><paramref name="Id"/> has durably promised <paramref name="Epoch"/>. It takes no part in earlier epochs any more.</summary>
internal sealed record HasJoined(GroupId Group, Epoch Epoch, MemberId Id) : AuthorityRequest(Group);

/// <summary>An operator takes the node into the group (<paramref name="Join"/>), or removes it.</summary>
internal sealed record ChangeNodes(GroupId Group, NodeId Node, bool Join) : AuthorityRequest(Group);

/// <summary>An operator lets the group go on from one data folder alone, if it is still in epoch <paramref name="Expected"/>. Entries that only others hold are lost.</summary>
/// <param name="Last">The end of the log in that folder.</param>
internal sealed record GoOnFrom(GroupId Group, Epoch Expected, NodeId Node, Incarnation Incarnation, LogPosition Last) : AuthorityRequest(Group);

/// <summary>A replica reports the record of its group, because the authority is not sure of its own.</summary>
internal sealed record TellRecord(GroupId Group, NodeId Node, Incarnation Incarnation, GroupRecord Record) : AuthorityRequest(Group);

/// <summary>Every member holds the change entry: begin the new mode, unless the entry is decided already. <paramref name="From"/> is the authority of the old mode.</summary>
internal sealed record ActivateChange(GroupId Group, ViewAuthority From, ModeRecord Change) : AuthorityRequest(Group);

/// <summary>Give up the change entry at <paramref name="At"/>, unless it is decided already. <paramref name="Genesis"/> is the hash of the group's first entry.</summary>
internal sealed record GiveUpChange(GroupId Group, UInt128 Genesis, LogPosition At) : AuthorityRequest(Group);

/// <summary>Asks for the group's record.</summary>
internal sealed record ReadRecord(GroupId Group) : AuthorityRequest(Group);

/// <summary>Asks for the epochs of these groups. One request serves all chains whose tails are on one machine.</summary>
internal sealed record ReadEpochs(IReadOnlyList<GroupId> Groups) : AuthorityRequest(GroupSettings.Directory)
{
    /// <summary>The largest number of groups in one request.</summary>
    public const int MaxGroups = 512;

    /// <summary>The answer for a group when the authority is not sure of its record. The group's replicas should then report what they know.</summary>
    public static readonly Epoch InDoubt = new(-1);
}

/// <summary>The answer to every other request: the group's record after the request, whether the request changed it or not.</summary>
/// <param name="Record">Null when the group is not founded yet, or when there is an error.</param>
/// <param name="Error">The reason why there is no answer, or a refusal; empty otherwise.</param>
internal sealed record AuthorityReply(GroupRecord? Record, string Error)
{
    /// <summary>The members that must report what they know before the authority changes a view of the group. Empty unless the authority is not sure of its record.</summary>
    public IReadOnlyList<MemberId> Awaited { get; init; } = [];

    /// <summary>The group's last change of mode; null when there was none.</summary>
    public ModeRecord? Changed { get; init; }
}

/// <summary>Decides on a group's views when the group's own log does not.</summary>
internal interface IViewAuthority
{
    /// <summary>Sends a request. <paramref name="complete"/> is called once, within <paramref name="timeout"/>, on another thread, so it must only pass the reply on.</summary>
    void Ask(AuthorityRequest request, TimeSpan timeout, Action<AuthorityReply> complete);

    /// <summary>
    /// Asks for epochs, in the order of <see cref="ReadEpochs.Groups"/>, with zero for an unknown group. Each epoch was the newest at some moment after the call.
    /// <paramref name="complete"/> is called as above, with null when there was no answer.
    /// </summary>
    void Ask(ReadEpochs request, TimeSpan timeout, Action<IReadOnlyList<Epoch>?> complete);
}
