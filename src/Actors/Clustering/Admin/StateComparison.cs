using System.IO.Hashing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>Finds the first keys that differ after a check. The replicas freeze their states, and this node reads all in step.</summary>
/// <remarks>The check itself keeps no state, because a frozen state keeps deleted data in the files.</remarks>
internal sealed class StateComparison(ILocalGroups self, BackupClients clients, GroupId group, GroupCheck check, CancellationToken stop)
{
    private const int MaxKeys = 10;
    private const string NoKey = "all keys of the state machine are equal now: the difference may be in stored replies, which expire";

    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private long _keptAt;

    private IEnumerable<ReplicaStatus> Replicas => check.Replicas.Where(replica => replica.Check?.Index == check.Index);

    private UInt128 Id => Replicas.First().Check!.LogHash;

    /// <summary>The check with its keys, or with the reason why it has none.</summary>
    public async Task<GroupCheck> RunAsync()
    {
        try
        {
            await self.Replication.Find(group.Name).Operations.OperateAsync(Operation.Compare(Id), stop).ConfigureAwait(false);
            _keptAt = self.Time.GetTimestamp();
            var differences = await CompareAsync().ConfigureAwait(false);
            return check with { Differences = differences, Remark = differences.Count == 0 ? NoKey : "" };
        }
        catch (Exception e) when (e is OperationFailedException or MalformedException)
        {
            var reason = Applier.UnknownOperation.Matches(e.Message) ? GroupOperations.WhyFailed(group.Name, e.Message) : e.Message;
            return check with { Remark = $"the keys were not compared: {reason}" };
        }
        finally
        {
            await TellAllAsync(FrozenRequest.Drop).ConfigureAwait(false);
            clients.End();
        }
    }

    private async Task<List<KeyDifference>> CompareAsync()
    {
        var keyspace = self.Balancers.Select(each => each.Keyspace)
            .FirstOrDefault(each => each.Shards.Any(shard => shard.Name == group.Name));
        var scans = Replicas.Select(replica => new Scan(replica.Node)).ToList();
        List<KeyDifference> differences = [];
        while (differences.Count < MaxKeys)
        {
            foreach (var scan in scans)
                await FillAsync(scan).ConfigureAwait(false);
            if (scans.Select(scan => scan.Key).OfType<byte[]>().Min<byte[]>(BytesComparer.Instance) is not { } key)
                break;
            var hashes = scans.ToDictionary(scan => scan.Node, scan => scan.Take(key));
            if (hashes.Values.Distinct().Count() > 1)
                differences.Add(new KeyDifference(StoredKeyText.Of(key.AsSpan(1), keyspace), hashes));
        }

        return differences;
    }

    private async Task FillAsync(Scan scan)
    {
        while (scan is { Key: null, Next: { } next })
        {
            if (self.Time.GetElapsedTime(_keptAt) > FrozenStates.Patience / 6)
            {
                _keptAt = self.Time.GetTimestamp();
                await TellAllAsync(FrozenRequest.Keep).ConfigureAwait(false);
            }

            scan.Add(await ReadPageAsync(scan.Node, next).ConfigureAwait(false));
        }
    }

    // A follower freezes its state only when it hears of the commit.
    private async Task<ReadOnlyMemory<byte>> ReadPageAsync(NodeId node, StateCursor from)
    {
        var request = FrozenStates.PageRequest(Id, group, from, [StateSpace.MachineSpace + 1]);
        for (var start = self.Time.GetTimestamp(); ; await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            var reply = await AskAsync(node, request).WaitAsync(stop).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok)
                return reply.Payload;
            if (self.Time.GetElapsedTime(start) > PageTimeout)
                throw new OperationFailedException(Outcome.Unavailable, $"{node} does not give its state ({reply.Error})");
        }
    }

    private Task<GroupReply[]> TellAllAsync(FrozenRequest request) =>
        Task.WhenAll(Replicas.Select(replica => AskAsync(replica.Node, FrozenStates.Request(request, Id).Memory)));

    private Task<GroupReply> AskAsync(NodeId node, ReadOnlyMemory<byte> request) =>
        clients.FrozenAt(node).QueryAsync(request, ReadMode.Stale, PageTimeout);

    /// <summary>The rows of one replica that are read and not compared yet. A value may span pages.</summary>
    private sealed class Scan(NodeId node)
    {
        private readonly Queue<(byte[] Key, ulong Hash)> _rows = new();
        private readonly XxHash3 _value = new();

        public NodeId Node => node;

        public StateCursor? Next { get; private set; } = new StateCursor(new[] { StateSpace.MachineSpace }, 0);

        public byte[]? Key => _rows.TryPeek(out var row) ? row.Key : null;

        public ulong? Take(byte[] key) => key.AsSpan().SequenceEqual(Key) ? _rows.Dequeue().Hash : null;

        public void Add(ReadOnlyMemory<byte> page)
        {
            (var pieces, Next) = FrozenStates.ReadPage(page);
            foreach (var piece in pieces)
            {
                _value.Append(piece.Bytes.Span);
                if (!piece.EndsValue)
                    continue;
                _rows.Enqueue((piece.Key.ToArray(), _value.GetCurrentHashAsUInt64()));
                _value.Reset();
            }
        }
    }
}
