using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Storage;
using Akka.Actor;
using Akka.TestKit;

namespace Actors.Tests.ReplicationTests;

/// <summary>The parts of one replica without a cluster. The test plays the protocol, the disk and the network.</summary>
internal sealed class ReplicaParts : IDisposable
{
    private readonly Inbox _replica;
    private readonly Inbox _writer;
    private readonly Inbox _network;
    private readonly Volume _volume;
    private readonly ReplicaMeter _meter;
    private long _freeBytes = 10 * Volume.LeastReserve;
    private long _sequence;

    public ReplicaParts(TestKitBase kit, NodeId node, GroupSettings settings, InMemoryStore disk)
    {
        _replica = kit.ActorOfAsTestActorRef<Inbox>().UnderlyingActor;
        _writer = kit.ActorOfAsTestActorRef<Inbox>().UnderlyingActor;
        _network = kit.ActorOfAsTestActorRef<Inbox>().UnderlyingActor;
        _volume = new Volume(() => (_freeBytes, 20 * Volume.LeastReserve), Volume.LeastReserve);
        _meter = new ReplicaMeter(settings.Id, node);
        var environment = new ReplicationEnvironment
        {
            Cluster = "test",
            Node = node,
            Nodes = settings.InitialMembers,
            Incarnation = default,
            Store = disk,
            Volume = _volume,
            Peers = new ProbePeers(_network.Actor.Self),
            Clock = new HandClock(),
            Seed = 1,
        };
        var context = new ReplicaContext(environment, settings, _replica.Actor, _replica.Timers, kit.Log);
        var machine = settings.StateMachine();
        var clock = new GroupClock(environment, settings, () => null, (_, _) => { });

        Disk = disk;
        Store = new ReplicaStore(context, _writer.Actor.Self, machine, new CallMonitor(), Protocol);
        Transfer = new SnapshotTransfer(context, Store, _writer.Actor.Self);
        Retention = new LogRetention(context, Store, Transfer, Protocol);
        var queries = new QueryRunner(Store.Applier, environment.Clock, environment.CallTimeout, guard: null);
        Clients = new ClientResponder(context, Store.Applier, queries, _meter, new WriteTraces(settings.Id, node), Protocol);
        var space = new GroupSpace(context, Store, new DataGrowth(machine, Store.Applier), Protocol);
        Admission = new RequestAdmission(context, Store, Clients, space, clock, Protocol);
        Inspection = new ReplicaInspection(context, Store, Transfer, Retention, space, Protocol);

        Protocol.CommitIndex = Store.Load();
        Store.Log.Recover(Store.Applier.Position, Store.Applier.Hash, Store.Applier.Timestamp, _ => { });
        if (Store.Log.Last.Index == 0)
            Bootstrap(node, settings);
    }

    public static LogPosition Session { get; } = Entries.At(1, 2);

    public ScriptedProtocol Protocol { get; } = new();

    public InMemoryStore Disk { get; }

    public ReplicaStore Store { get; }

    public SnapshotTransfer Transfer { get; }

    public LogRetention Retention { get; }

    public ClientResponder Clients { get; }

    public RequestAdmission Admission { get; }

    public ReplicaInspection Inspection { get; }

    public static ReadOnlyMemory<byte> PutCommand(string key, string value) => KeyValueCodec.WriteCommand(
        new KeyValueCommand { Op = KeyValueOp.Put, Key = Encoding.UTF8.GetBytes(key), Value = Encoding.UTF8.GetBytes(value) });

    public LogEntry Put(string key, string value) => Commit(EntryKind.Command, PutCommand(key, value));

    public LogEntry Operate(Operation operation) => Commit(EntryKind.Operation, operation.Encode());

    public void LeaveFree(double reserves)
    {
        _freeBytes = (long)(reserves * Volume.LeastReserve);
        _volume.Measure();
    }

    /// <summary>Takes the messages of this type that the replica has got.</summary>
    public List<T> Received<T>() => _replica.Take<T>();

    /// <summary>Takes the messages of this type to other replicas and to clients.</summary>
    public List<T> Sent<T>() => _network.Take<T>();

    /// <summary>Lets the disk complete all writes so far.</summary>
    public void Sync()
    {
        foreach (var write in _writer.Take<StoreWrite>())
        {
            Disk.Write(write.Writes, write.Sync);
            write.ReplyTo.Tell(write.Completion);
        }

        Received<ReplicaStore.Saved>().ForEach(save => Store.TryComplete(save));
        Received<ReplicaStore.Flushed>().ForEach(_ => Store.Applier.Flushed());
    }

    public void StoreAll()
    {
        Store.Save();
        Store.Flush();
        Sync();
    }

    public void Dispose() => _meter.End();

    private void Bootstrap(NodeId node, GroupSettings settings)
    {
        var view = new ViewRecord(Protocol.View, settings.Commit, GroupLimits.Of(settings));
        Store.Records.Vote(new Epoch(1), default);
        Store.Records.TakeId(Entries.Member(node.Value));
        Store.Records.TakeGenesis(Commit(new EntryDraft(EntryKind.View, default, 0, 0, default, view.Encode())).Frame);
        Commit(new EntryDraft(EntryKind.Register, default, 0, 0, default, default));
        Commit(new EntryDraft(EntryKind.Terms, default, 0, 0, default, GroupTerms.Of(settings).Encode()));
        StoreAll();
    }

    private LogEntry Commit(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        _sequence++;
        return Commit(new EntryDraft(kind, Session, _sequence, _sequence, default, payload));
    }

    private LogEntry Commit(EntryDraft draft)
    {
        var entry = Store.Log.Append(Store.Epoch, 0, draft);
        Protocol.CommitIndex = entry.Index;
        Assert.Equal(Outcome.Ok, Store.Applier.Apply(entry).Outcome);
        return entry;
    }

    private sealed class Inbox : UntypedActor, IWithTimers
    {
        private readonly List<object> _messages = [];

        public IActorContext Actor { get; } = Context;

        public ITimerScheduler Timers { get; set; } = null!;

        public List<T> Take<T>()
        {
            var taken = _messages.OfType<T>().ToList();
            _messages.RemoveAll(message => message is T);
            return taken;
        }

        protected override void OnReceive(object message) => _messages.Add(message);
    }
}
