using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication.Directed;

/// <summary>A group that has lost its complete members for good goes on from this replica alone, because an operator has accepted the loss.</summary>
internal abstract partial class DirectedReplica
{
    private TimeSpan _toldAt;       // when the nodes outside the view were last told about it

    // The directory keeps the losses, not the log. A loss begins an epoch, and only the group that went on writes entries of that epoch or a later one.
    public override IReadOnlyList<Loss> LossesInLog =>
        _losses is [.., var latest] && latest.At.Epoch > _log.Last.Epoch
            ? [.. _losses.Where(loss => loss.At.Epoch <= _log.Last.Epoch)]
            : _losses;

    private void OnAcceptLoss(AcceptLoss m)
    {
        if (WhyNot(m) is { } refusal)
        {
            m.Complete(refusal);
            return;
        }

        _logger.Warning("[{0}] an operator accepts the loss of all entries that {1} does not hold; asking the directory to let the group go on from {1} alone at {2}", _settings.Id, _environment.Node, _log.Last);
        var request = new GoOnFrom(_settings.Id, _record!.Epoch, _environment.Node, _environment.Incarnation, _log.Last);
        AskDirectory(request, reply => new LossAnswered(m, reply));
    }

    private string? WhyNot(AcceptLoss m)
    {
        if (_record is null || _log.Last.Index == 0)
            return $"{_environment.Node} holds no data of group '{_settings.Id}'";
        if (_serving || (_role is ReplicaRole.Learner && Now - _heardAt < _settings.KickAfter))
            return $"group '{_settings.Id}' has a view that serves, or {_environment.Node} has not waited for it yet: nothing has to be given up";
        return m.Last == _log.Last ? null : $"the log of {_environment.Node} ends at {_log.Last}, not at {m.Last}: look at the status again";
    }

    // A member that was given up may come back. It may also serve in a view of its own on the other side of a partition, where no member knows the later view.
    private void TellThoseGivenUp()
    {
        if (!IsHead || _record!.Losses.Count == 0 || Now - _toldAt < _settings.KickAfter)
            return;
        _toldAt = Now;
        var inView = _record.View.Members.Concat(_record.View.Learners).Select(id => id.Node);
        foreach (var node in _record.View.Nodes.Except(inView))
            Send(node, new ViewChanged(_settings.Id, _record.Epoch, Id, _record));
    }

    // ---- A loss of the directory ----

    protected override string? ProtocolWait => _talk.Awaited.Count > 0 && !_serving
        ? $"the directory has lost a part of its records, and waits for {string.Join(", ", _talk.Awaited.Select(id => id.Node))}, which may know of a later view: start it, or decide without it (accept-loss)"
        : null;

    private void TellDirectory()
    {
        if (_record is not null)
            SendToDirectory(new TellRecord(_settings.Id, _environment.Node, _environment.Incarnation, _record));
    }

    private void OnLossAnswered(LossAnswered m)
    {
        _talk.Await(m.Reply.Awaited);
        if (m.Reply.Record is { } record)
            Learn(record);
        m.Request.Complete(m.Reply.Error);
        AskDirectoryIfDue();
    }

    private sealed record LossAnswered(AcceptLoss Request, AuthorityReply Reply) : INoSerializationVerificationNeeded;
}
