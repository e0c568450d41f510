using Actors.Replication.Operations;

namespace Actors.Replication;

/// <summary>The parts of an operator's request that every replica carries out: it hands out a state for a backup, and checks its own log and state.</summary>
internal abstract partial class Replica
{
    private readonly List<Freeze> _freezes = [];    // requests for a state that wait until this replica has applied enough
    private CheckPoint? _checkPoint;                // a check that waits until the log is durable up to its position
    private ReplicaCheck? _check;                   // the result of the last check
    private long _recoveredRevision;

    private void OnFreeze(Freeze m)
    {
        _freezes.Add(m);
        AnswerFreezes();
    }

    private void AnswerFreezes()
    {
        for (var i = _freezes.Count - 1; i >= 0; i--)
        {
            var freeze = _freezes[i];
            if (freeze.AtLeast > _applier.Revision)
                continue;
            _freezes.RemoveAt(i);
            var time = DateTimeOffset.FromUnixTimeMilliseconds(_environment.Clock.UtcNow.ToUnixTimeMilliseconds());     // with the precision that the backup file has
            var state = freeze.IncludesUncommitted ? StateAtEndOfLog() : _applier;
            freeze.Complete(
                state.Freeze(),
                new BackupInfo(_environment.Cluster, _settings.Id.Name, state.StateMachine, state.Revision, time, 0, 0, 0));
        }
    }

    // A follower may not have heard that the last answered writes are committed.
    private Applier StateAtEndOfLog()
    {
        var fork = _applier.Fork(_settings.StateMachine());
        while (fork.Position.Index < _log.Last.Index)
            fork.Apply(_log.Read(fork.Position.Index + 1));
        return fork;
    }

    /// <summary>Carries out an operation that was just applied.</summary>
    private void OnOperation(LogEntry entry)
    {
        if (_table is not null && _applier.Released.Index == entry.Index)
            Context.Parent.Tell(new Frozen(_applier.Released.Cut, _settings.Id, _applier.Freeze()), Self);
        if (_table is not null && _applier.Compared.Index == entry.Index)
            Context.Parent.Tell(new Frozen(_applier.Compared.Check, _settings.Id, _applier.Freeze()), Self);
        if (_table is not null && _applier.Replacement.Index == entry.Index)
            _transfer.OnReplacementOrder(_applier.Replacement.Order, entry.Position);
        if (_table is null || Operation.KindOf(entry) is not OperationKind.Check)
            return;     // a check describes the present, so it is not repeated while the log is read at the start
        _checkPoint?.State.Dispose();
        _checkPoint = new CheckPoint(entry.Position, entry.Hash, _applier.Revision, _applier.Freeze());
        CheckWhenDurable();
    }

    private void CheckWhenDurable()
    {
        if (_checkPoint is not { } point || _log.Durable < point.Position.Index)
            return;
        _checkPoint = null;
        Context.ActorOf(ReplicaChecker.Props(point, _log.Base, _environment.Store.Snapshot(), _store.Keys));
    }
}
