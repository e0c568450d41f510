using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Storage;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>A group that has lost its quorum for good goes on from this replica alone, because an operator has accepted the loss.</summary>
internal sealed partial class PrimaryBackupReplica
{
    /// <summary>The members that are given up may still elect each other in the next epochs. This replica skips so many epochs that they do not reach its own.</summary>
    private const int EpochsSkipped = 1_000;

    /// <summary>Another operator may accept a loss at the same index on another replica. The position names the loss, so a random part of the epoch keeps the two apart.</summary>
    private const int EpochsDrawn = 1_000_000;

    /// <summary>Makes this replica the only member and commits its whole log, in one atomic write. A new run starts from that and leads.</summary>
    private void OnAcceptLoss(AcceptLoss m)
    {
        if (m.Start is { } start && IsEmpty && IsJoining)
            _log.Offer(LogPosition.Zero, default, [start.First], 0, OnEntry, OnRemoved);
        if (WhyNot(m) is { } refusal)
        {
            m.Complete(refusal);
            return;
        }

        if (m.Start?.Epoch > Epoch)
            _records.Vote(m.Start.Epoch, default);
        _store.Save();
        var known = AcceptedLosses.Union(_history.Known, _history.Rivals);
        var latest = Math.Max(Epoch.Value, known.Count == 0 ? 0 : known[^1].At.Epoch.Value);
        var position = new LogPosition(new Epoch(latest + EpochsSkipped + _random.Next(EpochsDrawn)), _log.Last.Index + 1);
        var self = Id.IsNone ? new MemberId(_environment.Node, _environment.Incarnation, position) : Id;
        var losses = AcceptedLosses.Union(known, [new Loss(position, 0)]);
        var view = new View([self], []) { Nodes = WithOwnNode(m.Start?.Nodes ?? Nodes) };
        var record = new ViewRecord(view, _settings.Commit, GroupLimits.Of(_settings)) { Losses = losses };
        var draft = new EntryDraft(EntryKind.View, default, 0, 0, default, record.Encode());
        var entry = LogEntry.Create(position, _log.LastHash, Math.Max(_logTime.Now, _log.LastTimestamp), draft);
        var writes = new WriteSet();
        writes.Put(Table.Log, _store.Keys.Entry(entry.Index), entry.Frame);
        writes.Put(Table.Meta, _store.Keys.Promise, (_records.Promise with { Epoch = position.Epoch, VotedFor = default }).Encode());
        writes.Put(Table.Meta, _store.Keys.Membership, new MembershipRecord(self, entry.Index, default).Encode());
        _history.Settle();
        _history.AddTo(writes);
        _logger.Warning("[{0}] an operator accepts the loss of all entries that {1} does not hold; the group continues from {1} alone at {2}", _settings.Id, _environment.Node, position);
        _store.EndRun(writes, () => m.Complete(""));
    }

    private IReadOnlyList<Loss> WithLoss(Loss loss) => [.. _losses.TakeLast(ViewRecord.MaxLosses - 1), loss];

    // The log may end with this node's own removal. A member outside the nodes could not be removed, and would upset each placement.
    private IReadOnlyList<NodeId> WithOwnNode(IReadOnlyList<NodeId> nodes) =>
        nodes.Contains(_environment.Node) ? nodes : [_environment.Node, .. nodes.Take(ViewRecord.MaxMembers - 1)];

    // A replica that was away during a change of mode has no view until its log reaches the change entry.
    private IReadOnlyList<NodeId> Nodes => (View ?? Changed!.First.View).Nodes;

    private string? WhyNot(AcceptLoss m)
    {
        // A replica that was left out has no id, but still has its log and belongs to the group. It may be the only one that is left.
        if (IsEmpty || (Id.IsNone && !_history.IsReturning && !(m.Start?.Nodes ?? Nodes).Contains(_environment.Node)))
            return $"{_environment.Node} is no member of group '{_settings.Id}'";
        if (_role is ReplicaRole.Primary || !KnownLeader.IsNone)
            return $"group '{_settings.Id}' has a primary: nothing has to be given up";
        return m.Last == _log.Last ? null : $"the log of {_environment.Node} ends at {_log.Last}, not at {m.Last}: look at the status again";
    }
}
