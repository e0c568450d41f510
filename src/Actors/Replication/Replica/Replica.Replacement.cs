using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Replaces this replica's state by that of another one, on an operator's order. The log and the promise stay.</summary>
internal abstract partial class Replica
{
    private static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(15);

    private readonly StateReplacement _replacement;

    private void BeginReplacement(ReplacementOrder order, LogPosition position)
    {
        if (order.Source == _environment.Node)
        {
            _replacement.Send(order.Target, position, _applier.Freeze(), _store.StateKeys, ChunkBytes);
        }
        else if (order.Target == _environment.Node)
        {
            _logger.Warning("[{0}] an operator lets {1} take the state of {2} at {3}", _settings.Id, order.Target, order.Source, position);
            StopReceiver();     // both would fill the unused generation
            _replacement.Fetch(order.Source, position, _store.Keys.State(OtherGeneration), _writer);
            AwaitSource();
        }
    }

    private void AwaitSource() => Timers.StartSingleTimer(nameof(SourceSilent), new SourceSilent(), SourceTimeout);

    private void OnReplacementChunk(StateChunk m)
    {
        if (_replacement.TryTake(m))
            AwaitSource();
    }

    private void AbandonReplacement(string reason)
    {
        if (_replacement.Fetching is null)
            return;
        _logger.Warning("[{0}] the state of {1} is not replaced: {2}", _settings.Id, _environment.Node, reason);
        _replacement.End();
    }

    // The next run applies the log up to the present commit before it serves, so no reader sees an earlier index.
    private void OnReplacementReceived(StateReceived m)
    {
        if (m.Offer != _replacement.Fetching)
            return;
        var (position, hash, _) = StampOf(m);
        if (_log.At(position.Index) != (position, hash))
        {
            AbandonReplacement("the other replica has another log");
            return;
        }

        _logger.Warning("[{0}] {1} continues with the state that it has taken at {2}", _settings.Id, _environment.Node, position);
        _store.Save();
        var writes = new WriteSet();
        SwitchGeneration(writes, _log.Base);
        writes.Put(Table.Meta, _store.Keys.Membership, _records.MembershipAt(_commit));
        _store.EndRun(writes);
    }

    private sealed record SourceSilent : INoSerializationVerificationNeeded;
}
