using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>Keeps Akka's last step of a join in the mailbox of its cluster daemon, until the <see cref="JoinGuard"/> allows it.</summary>
/// <remarks>Seed nodes, Cluster.Bootstrap and <c>Cluster.Join</c> all end in that one message.</remarks>
internal sealed class HeldJoins : Setup
{
    private readonly Lock _lock = new();
    private readonly List<Address> _wanted = [];        // this process's own address for a founding, and the last member to join
    private Address? _allowed;
    private bool _hasGuard;
    private bool _isOpen;

    /// <summary>Null for each actor but the daemon.</summary>
    public static IMessageQueue? QueueFor(IActorRef owner, ActorSystem system)
    {
        var isDaemon = owner.Path.Name == "daemon" && owner.Path.ToStringWithoutAddress() == Joins.Daemon && Joins.Use.IsComplete;
        return isDaemon && system.Settings.Setup.Get<HeldJoins>() is { HasValue: true, Value: var joins } ? new Queue(joins, system) : null;
    }

    /// <summary>Says that the guard runs.</summary>
    public void Claim() => Volatile.Write(ref _hasGuard, true);

    /// <summary>Where Akka wants to join now, or null. A member comes before a founding.</summary>
    public Address? Wanted(Cluster cluster)
    {
        lock (_lock)
            return _wanted.Find(address => address != cluster.SelfAddress) ?? _wanted.FirstOrDefault();
    }

    public void Allow(Cluster cluster, Address address)
    {
        lock (_lock)
        {
            _wanted.Remove(address);
            _allowed = address;
        }

        cluster.Join(address);
    }

    private bool TryHold(Address address, ActorSystem system)
    {
        var self = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        lock (_lock)
        {
            if (_isOpen || address == _allowed)
            {
                _allowed = null;
                return false;
            }

            if (_wanted.Count == 0 && !_hasGuard)
                system.Scheduler.Advanced.ScheduleOnce(JoinPolicy.JournalWait, () => OpenWithoutGuard(Cluster.Get(system)));
            _wanted.RemoveAll(earlier => (earlier == self) == (address == self));
            _wanted.Add(address);
            return true;
        }
    }

    // The guard starts with the journal. An application may wait for its cluster in an earlier step of its start.
    private void OpenWithoutGuard(Cluster cluster)
    {
        if (Volatile.Read(ref _hasGuard) || Wanted(cluster) is not { } address)
            return;
        lock (_lock)
        {
            _isOpen = true;
            _wanted.Clear();
        }

        cluster.Join(address);
    }

    private sealed class Queue(HeldJoins joins, ActorSystem system) : IMessageQueue, IUnboundedMessageQueueSemantics
    {
        private readonly UnboundedMessageQueue _queue = new();

        public bool HasMessages => _queue.HasMessages;

        public int Count => _queue.Count;

        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            var target = envelope.Message.GetType() == Joins.JoinTo ? Joins.Target!.GetValue(envelope.Message) as Address : null;
            if (target is null || !joins.TryHold(target, system))
                _queue.Enqueue(receiver, envelope);
        }

        public bool TryDequeue(out Envelope envelope) => _queue.TryDequeue(out envelope);

        public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);
    }
}
