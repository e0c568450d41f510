using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Wire;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>Acts as the group's operator during a run, through a client outside the group.</summary>
internal sealed class SwarmOperator
{
    private const string AllRestarted = "all nodes were restarted one after the other";
    private const string BackedUp = "a backup was made";
    private const string WentOnAlone = "a group that lost its quorum went on from one replica";
    private const int Looks = 20;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private readonly Simulation _simulation;
    private readonly SimGroup _group;
    private readonly IActorRef _client;
    private readonly Dictionary<NodeId, int> _repairs = [];
    private bool _isOff;

    public SwarmOperator(Simulation simulation, SimGroup group, IActorRef client, bool doesAll = true)
    {
        (_simulation, _group, _client) = (simulation, group, client);
        string[] all = !doesAll ? [] : group.Settings.IsLossy ? [AllRestarted] : [AllRestarted, BackedUp, WentOnAlone];
        foreach (var name in all)
            simulation.Sometimes(name);
    }

    /// <summary>Begins the operation <paramref name="kind"/>. Returns the action that ends it. Null when the operation ends by itself.</summary>
    public Action? Begin(FaultKind kind, IReadOnlyList<NodeId> targets)
    {
        switch (kind)
        {
            case FaultKind.HandOver:
                _client.Tell(new Actors.Replication.Client.Transfer(targets[0], targets.Count > 1 ? targets[1] : default, _ => { }), ActorRefs.NoSender);
                return null;
            case FaultKind.Removal:
                Change(_group.Primary, targets[0], join: false);
                return () => Change(_group.Primary, targets[0], join: true);
            case FaultKind.RollingRestart:
                RestartNext(new Queue<NodeId>(_group.Nodes.OrderBy(node => node == _group.Primary)));
                return null;
            case FaultKind.Backup:
                BackUp(targets[0]);
                return null;
            default:
                throw new ArgumentException($"{kind} is not an operation of an operator", nameof(kind));
        }
    }

    /// <summary>Ends the rolling restarts.</summary>
    public void Stop() => _isOff = true;

    /// <summary>Asks <paramref name="leader"/>, if there is one, to add or remove a node.</summary>
    public void Change(NodeId leader, NodeId node, bool join)
    {
        if (!leader.IsNone)
            _client.Tell(new ChangeMembers(leader, node, join, _ => { }), ActorRefs.NoSender);
    }

    /// <summary>Restarts a node that is out of service. If that did not help, restarts it with an empty disk.</summary>
    public void Repair(NodeId id)
    {
        var node = _simulation.Node(id);
        _repairs[id] = _repairs.GetValueOrDefault(id) + 1;
        node.Crash();
        if (_repairs[id] > 1)
            node.Disk.Wipe();
        node.Restart();
    }

    /// <summary>The result of <see cref="HelpOn"/>. False when no remaining replica has everything that was answered. Null until the result is known.</summary>
    public bool? GoesOn { get; private set; }

    /// <summary>
    /// Checks whether the group continues by itself. If not, continues it from the most up-to-date replica that has everything that was answered. So the run can still
    /// check all answers afterwards.
    /// </summary>
    public void HelpOn() => _client.Tell(
        new CollectStatus(Pause, statuses =>
        {
            var best = statuses.Where(s => s.Role is not ReplicaRole.OutOfService && _group.HoldsAllAnswered(s.Node)).MaxBy(s => (s.LastEpoch, s.LastIndex));
            if (statuses.Any(s => s.Role is ReplicaRole.Primary or ReplicaRole.Head))
                GoesOn = true;
            else if (best is null)
                GoesOn = false;
            else
                _simulation.Node(best.Node).Actor(ReplicationNode.Name).Tell(new ForReplica(_group.Settings.Id, new AcceptLoss(new LogPosition(best.LastEpoch, best.LastIndex), refusal => OnLossAccepted(best.Node, refusal))), ActorRefs.NoSender);
        }),
        ActorRefs.NoSender);

    private void OnLossAccepted(NodeId node, string refusal)
    {
        if (refusal.Length > 0)
        {
            _simulation.After(Pause, HelpOn);       // the group was about to continue by itself
            return;
        }

        GoesOn = true;
        _group.OnLossAccepted(node);
        _simulation.Reached(WentOnAlone);
    }

    /// <summary>
    /// Restarts the nodes one after the other. Each node first hands its primary roles over. The next node follows when the group is complete. Gives up when a node is down, or
    /// does not become a member again.
    /// </summary>
    private void RestartNext(Queue<NodeId> left)
    {
        if (!left.TryDequeue(out var id))
        {
            _simulation.Reached(AllRestarted);
            return;
        }

        var node = _simulation.Node(id);
        if (_isOff || !node.IsUp)
            return;
        var life = node.CurrentLife;
        _group.PrepareToStop(id, () => _simulation.After(TimeSpan.Zero, () =>
        {
            if (_isOff || node.CurrentLife != life)
                return;     // the node has crashed in the meantime
            node.Crash();
            _simulation.After(Pause, () =>
            {
                node.RestartIfDown();
                WhenWhole(Looks, () => RestartNext(left));
            });
        }));
    }

    private void WhenWhole(int looks, Action then)
    {
        if (looks == 0 || _isOff)
            return;
        _client.Tell(
            new CollectStatus(Pause, statuses => _simulation.After(Pause, () =>
            {
                if (statuses.Count == _group.Nodes.Count && statuses.All(s => s.Role is ReplicaRole.Primary or ReplicaRole.Backup or ReplicaRole.Head or ReplicaRole.Middle or ReplicaRole.Tail or ReplicaRole.Outside))
                    then();
                else
                    WhenWhole(looks - 1, then);
            })),
            ActorRefs.NoSender);
    }

    /// <summary>
    /// Makes a backup in the steps of <see cref="GroupOperations.BackupAsync"/>: an entry that marks a point in the log, then the state of the node's replica
    /// at that point.
    /// </summary>
    private void BackUp(NodeId node)
    {
        var answered = _group.LastAnswered;
        var point = Operation.Point.Encode();
        _client.Tell(new Submit(point, default, null, OnPoint, IsOperation: true), ActorRefs.NoSender);

        void OnPoint(GroupReply reply)
        {
            if (reply.Outcome is Outcome.Ok && _simulation.Node(node).IsUp)
                _simulation.Node(node).Actor(ReplicationNode.Name).Tell(new ForReplica(_group.Settings.Id, new Freeze(reply.Index, OnFrozen)), ActorRefs.NoSender);
        }

        void OnFrozen(FrozenState state, BackupInfo info)
        {
            using (state)
                Check(state, info);
        }

        void Check(FrozenState state, BackupInfo info)
        {
            _simulation.World.Require(info.Index >= answered, "Backups Are Complete", $"the backup has index {info.Index}, but entry {answered} was answered before the backup began");
            var kept = new KeptState();
            using (var file = new MemoryStream())
            {
                // Nothing blocks here, because the file is in memory.
                BackupFile.WriteAsync(info, state, file, default).GetAwaiter().GetResult();
                file.Position = 0;
                BackupFile.ReadAsync(file, (_, chunk) => { kept.Add(chunk); return Task.CompletedTask; }, default).GetAwaiter().GetResult();
            }

            _group.RequireStateAt(info.Index, kept, "Backups Are Of One Index");
            _simulation.Reached(BackedUp);
        }
    }

    /// <summary>The state in a backup file.</summary>
    private sealed class KeptState : IStateReader
    {
        private readonly SortedDictionary<byte[], byte[]> _pairs = new(BytesComparer.Instance);

        public void Add(ReadOnlyMemory<byte> chunk)
        {
            var reader = new ByteReader(chunk);
            foreach (var piece in StateRange.Read(ref reader))
            {
                var key = piece.Key.ToArray()[1..];      // without the first byte, which names the part of the state
                if (piece.Offset == 0)
                    _pairs.Add(key, new byte[piece.Total]);
                piece.Bytes.CopyTo(_pairs[key].AsMemory(piece.Offset));
            }
        }

        public byte[]? Get(ReadOnlySpan<byte> key) => _pairs.GetValueOrDefault(key.ToArray());

        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to) => _pairs.Where(
            pair => BytesComparer.Instance.Compare(pair.Key, from) >= 0 && (to is null || BytesComparer.Instance.Compare(pair.Key, to) < 0));
    }
}
