using System.IO.Hashing;
using Actors.Membership;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication.Operations;

/// <summary>Local → replica: return the state as soon as everything up to <paramref name="AtLeast"/> is applied. The receiver disposes the state.</summary>
internal sealed record Freeze(long AtLeast, Action<FrozenState, BackupInfo> Complete) : INoSerializationVerificationNeeded
{
    /// <summary>Called with the reason when there is no replica to ask.</summary>
    public Action<string> Refuse { get; init; } = _ => { };

    /// <summary>True for the state at the end of the log, from which an accepted loss would continue.</summary>
    public bool IncludesUncommitted { get; init; }
}

/// <summary>Local → replica: let the group go on from this replica alone, without the entries that only others hold.</summary>
/// <param name="Last">The end of this replica's log, as the operator has seen it.</param>
/// <param name="Complete">Called with an empty text when the decision is durable, or with the reason why it was refused.</param>
internal sealed record AcceptLoss(LogPosition Last, Action<string> Complete) : INoSerializationVerificationNeeded
{
    /// <summary>Null unless the group has no replica left.</summary>
    public BareStart? Start { get; init; }
}

/// <summary>Lets an empty replica accept the loss of all entries but the first.</summary>
/// <param name="First">The group's first entry.</param>
/// <param name="Epoch">Above all epochs that the group has had.</param>
/// <param name="Nodes">The nodes that belong to the group afterwards.</param>
internal sealed record BareStart(LogEntry First, Epoch Epoch, IReadOnlyList<NodeId> Nodes);

/// <summary>Checker → its replica: the check is done, and found no damage.</summary>
internal sealed record Checked(ReplicaCheck Result) : INoSerializationVerificationNeeded;

/// <summary>The entry at which a check is made. The replica had just applied it.</summary>
/// <param name="Position">The entry.</param>
/// <param name="Hash">Its hash.</param>
/// <param name="Revision">The revision that clients get as its index.</param>
/// <param name="State">The state at that entry.</param>
internal sealed record CheckPoint(LogPosition Position, UInt128 Hash, long Revision, FrozenState State);

/// <summary>Checks a replica's log and state at one entry. It reads snapshots in parts of limited size, so the replica goes on meanwhile.</summary>
/// <remarks>Damage causes an exception, which takes the replica out of service.</remarks>
internal sealed class ReplicaChecker : UntypedActor
{
    private const long BytesPerStep = 4 << 20;

    private readonly CheckPoint _point;
    private readonly LogBase _base;
    private readonly IStoreSnapshot _snapshot;
    private readonly IEnumerator<KeyValuePair<byte[], byte[]>> _log;
    private readonly IEnumerator<KeyValuePair<byte[], byte[]>> _state;
    private readonly XxHash128 _stateHash = new();

    private (long Index, UInt128 Hash) _reached;
    private bool _logDone;
    private long _keys;
    private long _bytes;

    /// <param name="point">The entry at which the check is made.</param>
    /// <param name="start">The beginning of the replica's log.</param>
    /// <param name="snapshot">A snapshot of the store with the log up to that entry, which is durable.</param>
    /// <param name="keys">The keys of the log.</param>
    public ReplicaChecker(CheckPoint point, LogBase start, IStoreSnapshot snapshot, GroupKeys keys)
    {
        (_point, _base, _snapshot) = (point, start, snapshot);
        _reached = (start.Position.Index, start.Hash);
        _log = snapshot.Scan(Table.Log, keys.Entry(start.Position.Index + 1), keys.Entry(point.Position.Index + 1)).GetEnumerator();
        _state = point.State.Scan([StateSpace.CoreSpace], [StateSpace.MachineSpace + 1]).GetEnumerator();
    }

    public static Props Props(CheckPoint point, LogBase start, IStoreSnapshot snapshot, GroupKeys keys)
        => LocalProps.Create(() => new ReplicaChecker(point, start, snapshot, keys));

    protected override void PreStart() => Self.Tell(Step.Instance);

    protected override void PostStop()
    {
        _log.Dispose();
        _state.Dispose();
        _snapshot.Dispose();
        _point.State.Dispose();
    }

    protected override void OnReceive(object message)
    {
        if (message is not Step)
        {
            Unhandled(message);
            return;
        }

        _logDone = _logDone || ReadLog();
        if (_logDone && ReadState())
        {
            var stateHash = _stateHash.GetCurrentHashAsUInt128();
            Context.Parent.Tell(new Checked(new ReplicaCheck(_point.Revision, _point.Hash, stateHash, _reached.Index - _base.Position.Index, _keys, _bytes)));
            Context.Stop(Self);
            return;
        }

        Self.Tell(Step.Instance);
    }

    private bool ReadLog()
    {
        for (var left = BytesPerStep; left > 0;)
        {
            if (!_log.MoveNext())
            {
                // When the log is cut after that entry, the state takes its place.
                if (_reached.Index < _point.Position.Index || (_reached.Index == _point.Position.Index && _reached.Hash != _point.Hash))
                    throw ReplicatedLog.Damaged(_point.Position.Index, $"the stored log reaches index {_reached.Index}, and its hash there differs from that of the applied entry");
                return true;
            }

            var entry = ReplicatedLog.Undamaged(ReplicatedLog.Decoded(_log.Current.Value, _reached.Index + 1), _reached.Hash);
            _reached = (entry.Index, entry.Hash);
            left -= entry.Bytes;
        }

        return false;
    }

    private bool ReadState()
    {
        for (var left = BytesPerStep; left > 0;)
        {
            if (!_state.MoveNext())
                return true;
            var (key, value) = _state.Current;
            if (key.AsSpan().SequenceEqual(RunningHash.Key))
                continue;       // it describes the past, and states that have differed may be equal again
            StateRange.Append(_stateHash, key, value);
            _keys++;
            _bytes += key.Length + value.Length;
            left -= key.Length + value.Length;
        }

        return false;
    }

    private sealed class Step : INoSerializationVerificationNeeded
    {
        public static readonly Step Instance = new();
    }
}
