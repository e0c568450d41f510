using Actors.Membership;

namespace Actors.Replication.PrimaryBackup;

/// <summary>Operators' requests about the members: the primary takes a node in, or removes it for good.</summary>
/// <remarks>
/// A view names the members, and the nodes that belong to the group. A node whose member was kicked still belongs to the group and comes back by itself. A removed node comes back
/// only when an operator takes it in again.
/// </remarks>
internal sealed partial class PrimaryBackupReplica
{
    private readonly List<MembersChange> _changes = [];      // at most one request of each client

    private sealed class MembersChange(MembersRequest request)
    {
        public MembersRequest Request => request;

        /// <summary>The index of the view that carries out the request; 0 while the request waits.</summary>
        public long Index { get; set; }
    }

    private bool MayChangeMembers => _views.MembersSettled && _commit >= _firstIndex && !IsClosed;

    private void OnMembersRequest(MembersRequest m)
    {
        _changes.RemoveAll(change => change.Request.ReplyTo == m.ReplyTo);
        _changes.Add(new MembersChange(m));
        PursueChanges();
    }

    /// <summary>Begins the requests that may begin, and answers those whose view is committed.</summary>
    private void PursueChanges()
    {
        foreach (var change in _changes.ToList())
        {
            if (change.Index == 0 && MayChangeMembers && !AwaitsFirstAnswers(change.Request))
                Begin(change);
            else if (change.Index > 0 && change.Index <= _commit)
                Complete(change);
        }
    }

    private void Complete(MembersChange change)
    {
        if (!_views.Committed.Nodes.Contains(change.Request.Node))
            Dismiss(change.Request.Node, default);
        Answer(change, "");
    }

    /// <summary>
    /// Tells all at once that the committed view is without <paramref name="id"/>, or without the node when the id is none. The members
    /// then need its vote no longer, and the node does not take the primary's silence for a lost quorum.
    /// </summary>
    private void Dismiss(NodeId node, MemberId id)
    {
        ShipToAll(greet: true);
        if (node != _environment.Node && (id.IsNone || _views.IsRemoved(id, CommittedView)))
            Send(node, new NotMember(_settings.Id, Epoch, Id, id, CommittedView));
    }

    private void Begin(MembersChange change)
    {
        var (node, join, view) = (change.Request.Node, change.Request.Join, _views.Newest);
        if ((join ? WhyNotJoin(node, view) : WhyNotRemove(node, view)) is { } refusal)
        {
            Answer(change, refusal);
            return;
        }

        if (view.Nodes.Contains(node) != join)
            ChangeView(join ? view.WithNode(node) : view.WithoutNode(node));
        change.Index = _views.NewestIndex;
    }

    private void Answer(MembersChange change, string refusal)
    {
        _changes.Remove(change);
        Reply(change.Request.ReplyTo, new OperatorReply(_settings.Id, change.Request.Number, refusal));
    }

    // A node that belongs to the group but is no member is joining already, or will join when it runs.
    private string? WhyNotJoin(NodeId node, View view)
        => view.Members.Any(member => member.Node == node) ? $"{node} is a member of group '{_settings.Id}' already"
        : !_environment.Nodes.Contains(node) ? $"{node} is not one of actors.nodes: {string.Join(", ", _environment.Nodes)}"
        : !view.Nodes.Contains(node) && view.Nodes.Count == ViewRecord.MaxMembers ? $"{ViewRecord.MaxMembers} nodes belong to group '{_settings.Id}', which is the limit"
        : _environment.Root?.WhyNotJoin(node);

    private string? WhyNotRemove(NodeId node, View view)
    {
        if (!view.Nodes.Contains(node))
            return $"{node} does not belong to group '{_settings.Id}': {string.Join(", ", view.Nodes)} do";
        var left = view.WithoutNode(node).Members;
        if (left.Count == view.Members.Count)
            return null;
        var alive = left.Count(Answers);
        return left.Count == 0 ? $"{node} is the last member of group '{_settings.Id}'"
            : left.Count < _settings.MinInView ? $"without {node} group '{_settings.Id}' would have {left.Count} of at least {_settings.MinInView} members (min-in-view)"
            : alive < Quorum.Majority(left.Count) ? $"without {node} only {alive} of the other {left.Count} members of group '{_settings.Id}' would answer, which is no majority"
            : null;
    }
}
