using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Akka.TestKit;

namespace Actors.Tests.ReplicationTests;

/// <summary>Runs <see cref="ReplicaParts"/> and their child actors on the test's thread, in virtual time.</summary>
public abstract class ReplicaPartTest() : RealTimeTest("""
    akka.loglevel = ERROR
    akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit"
    akka.actor.deployment { "/*/*" { dispatcher = akka.test.calling-thread-dispatcher } }
    """)
{
    private readonly List<ReplicaParts> _started = [];

    protected GroupSettings Settings { get; set; } = new()
    {
        Id = Entries.Group,
        InitialMembers = [new("n1"), new("n2")],
        StateMachine = () => new KeyValueMachine(),
    };

    private protected ReplicaParts Start(string node = "n1", InMemoryStore? disk = null)
    {
        _started.Add(new ReplicaParts(this, new NodeId(node), Settings, disk ?? new InMemoryStore()));
        return _started[^1];
    }

    private protected ReplicaParts Restart(ReplicaParts replica) => Start(replica.Store.Records.Id.Node.Value, replica.Disk);

    protected void Advance(TimeSpan time) => ((TestScheduler)Sys.Scheduler).Advance(time);

    protected override void AfterAll()
    {
        _started.ForEach(replica => replica.Dispose());
        base.AfterAll();
    }
}
