using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>The second half of a change of mode: a replica stores the new mode and ends. Its node starts a replica of the new protocol on the same log and state.</summary>
/// <remarks>Replicas of different modes ignore each other's messages. The replica of the later mode sends its record instead, so a node that was away or wiped needs no directory.</remarks>
internal abstract partial class Replica
{
    private bool _isLeavingMode;

    /// <summary>The change with which the present mode began; null in the configured mode.</summary>
    protected ModeRecord? Changed => _environment.Changed;

    /// <summary>The first epoch of the present mode; zero in the configured mode.</summary>
    protected Epoch ModeSince => Changed?.Since ?? Epoch.Zero;

    private UInt128 GenesisHash => LogEntry.FromFrame(_records.Genesis).Hash;

    private void OnOtherMode(ReplicationMessage m)
    {
        var (from, cluster) = m switch
        {
            Probe probe => (probe.Node, probe.Cluster),
            Probed probed => (probed.Node, probed.Cluster),
            Join join => (join.Node, join.Cluster),
            _ => (((ReplicaMessage)m).From.Node, _environment.Cluster),
        };
        if (from.IsNone || cluster != _environment.Cluster)
            return;
        if (m.ModeSince > ModeSince)
        {
            Send(from, new Probe(_settings.Id, _environment.Cluster, _environment.Node, _environment.Incarnation, 0));      // the answer is the later mode
            return;
        }

        InvariantViolation.Require(
            m is not ReplicaMessage { Losses: { } losses } || Includes(Changed!, losses),
            $"an operator let the group continue on {from} without its change to {Changed!.Mode}: repair this node, so that it joins again");
        Send(from, new ModeChanged(_settings.Id, Changed!));
    }

    private static bool Includes(ModeRecord change, IReadOnlyList<Loss> losses) => AcceptedLosses.Compare(change.First.Losses, losses) is Kinship.Same or Kinship.Ahead;

    /// <summary>Sends a request to the directory. The directory's mode arrives before the answer, so no replica acts on the record of a later mode.</summary>
    protected void AskDirectory(AuthorityRequest request, Func<AuthorityReply, object> answer)
    {
        var self = Self;
        _environment.Directory?.Ask(request, 2 * ForDisks(_settings.KickAfter), reply =>
        {
            if (reply.Changed is { } changed)
                self.Tell(new ModeChanged(request.Group, changed), ActorRefs.NoSender);
            self.Tell(answer(reply), ActorRefs.NoSender);
        });
    }

    // A change does not count when it belongs to an earlier group of this name, or to members that an operator has given up.
    private void OnModeChanged(ModeRecord change)
    {
        if (change.Since > ModeSince && !_settings.IsLossy && Includes(change, _history.Known) && (_records.Genesis.IsEmpty || _records.Genesis.Span.SequenceEqual(change.First.Genesis.Span)))
            Adopt(change);
    }

    private void Adopt(ModeRecord change)
    {
        _store.NoteLevel(GroupLevel.Modes);
        _logger.Info("[{0}] {1} changes to {2} after {3}", _settings.Id, _environment.Node, change.Mode, change.At);
        var id = change.First.View.Of(_environment.Node, _environment.Incarnation);
        if (!id.IsNone)
        {
            InvariantViolation.Require(_log.Last == change.At, $"the group has changed its mode at {change.At}, and the log of its member {id} ends at {_log.Last}");
            CommitUpTo(change.At.Index);
        }

        KeepForNextRun([.. _inspection.Watches.Local.TakeAll(), .. _admission.TakeHeld()]);
        _isLeavingMode = true;
        foreach (var node in change.First.View.Nodes.Where(node => node != _environment.Node))
            Send(node, new ModeChanged(_settings.Id, change));
        if (_begun is var (request, at))
            AnswerOperator(request, at == change.At ? "" : $"group '{_settings.Id}' has changed to {change.Mode} meanwhile");
        _transfer.StopCatchUp();
        _store.Save();
        _store.Flush();       // the next run would apply these entries again
        _store.EndRun(WritesOf(change, id));
    }

    // Votes and leases end with their mode, so the promise begins anew.
    private WriteSet WritesOf(ModeRecord change, MemberId id)
    {
        var writes = new WriteSet();
        writes.Put(Table.Meta, _store.Keys.Mode, change.Encode());
        writes.Put(Table.Meta, _store.Keys.Record, change.First.Encode());
        writes.Put(Table.Meta, _store.Keys.Promise, new Promise(change.Since, change.First.View.Members[0]).Encode());
        writes.Put(Table.Meta, _store.Keys.Membership, new MembershipRecord(id, _commit, id.IsNone ? change.At : default).Encode());
        _history.Heed(change.First.Losses);
        _history.AddTo(writes);
        return writes;
    }

    private void KeepForNextRun(object[] messages) => Context.Parent.Tell(new ForNextRun(_settings.Id, messages));
}
