using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Actors.Benchmarks.Ageing;

/// <summary>A persistent actor that keeps only its last events or snapshots. It answers a command when the old ones are deleted.</summary>
internal sealed class AgedActor : ReceivePersistentActor
{
    private IActorRef _caller = ActorRefs.Nobody;
    private int _keptSnapshots;

    public AgedActor(string id)
    {
        PersistenceId = id;
        Command<Write>(write => Persist(new Tagged(write.Payload, [write.Tag]), _ =>
        {
            _caller = Sender;
            DeleteMessages(Math.Max(0, LastSequenceNr - write.Kept));
        }));
        Command<Snapshot>(snapshot => Persist(snapshot.Payload, _ =>
        {
            _caller = Sender;
            _keptSnapshots = snapshot.Kept;
            SaveSnapshot(snapshot.Payload);
        }));
        Command<SaveSnapshotSuccess>(_ => DeleteSnapshots(new SnapshotSelectionCriteria(Math.Max(0, LastSequenceNr - _keptSnapshots))));
        Command<DeleteSnapshotsSuccess>(_ => DeleteMessages(LastSequenceNr));
        Command<DeleteMessagesSuccess>(_ => _caller.Tell(LastSequenceNr));
        CommandAny(failure => _caller.Tell(new Status.Failure(new BenchmarkException($"{id}: {failure}"))));
    }

    public override string PersistenceId { get; }

    public sealed record Write(byte[] Payload, string Tag, int Kept);

    public sealed record Snapshot(byte[] Payload, int Kept);
}
