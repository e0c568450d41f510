using System.IO.Hashing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>Finds the first keys that differ after a check. The replicas freeze their states, and this node reads all in step.</summary>
/// <remarks>The check itself keeps no state, because a frozen state keeps deleted data in the files.</remarks>
internal sealed class StateComparison(ILocalGroups self, BackupClients clients, GroupId group, GroupCheck check, CancellationToken stop)
{
    private const int MaxKeys = 10;
    private const string NoKey = "all keys of the state machine are equal now: the difference may be in stored replies, which expire";

    private IEnumerable<ReplicaStatus> Replicas => check.Replicas.Where(replica => replica.Check?.Index == check.Index);

    private UInt128 Id => Replicas.First().Check!.LogHash;

    /// <summary>The check with its keys, or with the reason why it has none.</summary>
    public async Task<GroupCheck> RunAsync()
    {
        var frozen = new FrozenReplicas(self, clients, group, Id, [.. Replicas.Select(replica => replica.Node)], stop);
        try
        {
            await frozen.FreezeAsync().ConfigureAwait(false);
            var differences = await CompareAsync(frozen).ConfigureAwait(false);
            return check with { Differences = differences, Remark = differences.Count == 0 ? NoKey : "" };
        }
        catch (Exception e) when (e is OperationFailedException or MalformedException)
        {
            var reason = Applier.UnknownOperation.Matches(e.Message) ? GroupOperations.WhyFailed(group.Name, e.Message) : e.Message;
            return check with { Remark = $"the keys were not compared: {reason}" };
        }
        finally
        {
            await frozen.DropAsync().ConfigureAwait(false);
        }
    }

    private async Task<List<KeyDifference>> CompareAsync(FrozenReplicas frozen)
    {
        var keyspace = self.Balancers.Select(each => each.Keyspace)
            .FirstOrDefault(each => each.Shards.Any(shard => shard.Name == group.Name));
        var scans = Replicas.Select(replica => new Scan(replica.Node)).ToList();
        List<KeyDifference> differences = [];
        while (differences.Count < MaxKeys)
        {
            foreach (var scan in scans)
                await scan.FillAsync(frozen).ConfigureAwait(false);
            if (scans.Select(scan => scan.Key).OfType<byte[]>().Min<byte[]>(BytesComparer.Instance) is not { } key)
                break;
            var hashes = scans.ToDictionary(scan => scan.Node, scan => scan.Take(key));
            if (hashes.Values.Distinct().Count() > 1)
                differences.Add(new KeyDifference(StoredKeyText.Of(key.AsSpan(1), keyspace), hashes));
        }

        return differences;
    }

    /// <summary>The rows of one replica that are read and not compared yet. A value may span pages.</summary>
    private sealed class Scan(NodeId node)
    {
        private readonly Queue<(byte[] Key, ulong Hash)> _rows = new();
        private readonly XxHash3 _value = new();
        private StateCursor? _next = FrozenReplicas.Start;

        public NodeId Node => node;

        public byte[]? Key => _rows.TryPeek(out var row) ? row.Key : null;

        public ulong? Take(byte[] key) => key.AsSpan().SequenceEqual(Key) ? _rows.Dequeue().Hash : null;

        public async Task FillAsync(FrozenReplicas frozen)
        {
            while (Key is null && _next is { } from)
            {
                (var pieces, _next) = await frozen.ReadPageAsync(node, from).ConfigureAwait(false);
                Add(pieces);
            }
        }

        private void Add(StatePiece[] pieces)
        {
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
