using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Actors.Swarms;
using Actors.TestKit;
using Akka.Cluster.Sharding;

namespace Actors.Cluster.Tests.Failover.RandomFaults;

/// <summary>Sends requests to one cart in each shard of the template, and records all of them in one history.</summary>
/// <remarks>A cart only appends, and each item is new. So it is a counter: a read sees its length, and a write its own position.</remarks>
internal sealed class Carts
{
    private const int Shards = 50;

    /// <summary>A cart of the template takes 256 items. So after this many, another cart of the same shard follows it.</summary>
    private const int ItemsPerCart = 250;

    private static readonly HashCodeMessageExtractor Extractor = HashCodeMessageExtractor.Create(Shards, _ => null);

    private readonly History<KeyValueOperation, int> _history;
    private readonly Dictionary<string, string[]> _longest = [];
    private readonly ConcurrentDictionary<string, int> _adds = [];
    private readonly ConcurrentQueue<(HistoryEntry<KeyValueOperation, int> Entry, string Item)> _unanswered = [];
    private readonly ConcurrentQueue<string> _contradictions = [];
    private int _items;
    private int _open;

    public Carts()
    {
        var clock = Stopwatch.StartNew();
        _history = new(() => clock.Elapsed);
    }

    public static string[] All { get; } = OneInEachShard();

    public bool HasOpenRequests => Volatile.Read(ref _open) > 0;

    /// <summary>False when the request fails.</summary>
    public Task<bool> ReadAsync(ShopNode node, string cart) =>
        RecordAsync(node, SuccessorOf(cart, _adds.GetValueOrDefault(cart)), item: null);

    /// <inheritdoc cref="ReadAsync"/>
    public Task<bool> AddAsync(ShopNode node, string cart) =>
        RecordAsync(node, SuccessorOf(cart, _adds.AddOrUpdate(cart, 1, (_, adds) => adds + 1)), $"{Interlocked.Increment(ref _items)}");

    /// <summary>Each cart must have answered after all requests ended. That tells which unanswered writes took effect.</summary>
    public LinearizabilityResult Check()
    {
        Assert.Empty(_contradictions);
        while (_unanswered.TryDequeue(out var write))
        {
            var position = Array.IndexOf(_longest.GetValueOrDefault(write.Entry.Operation.Key, []), write.Item) + 1;
            if (position > 0)
                _history.Done(write.Entry, position);
            else
                _history.NotApplied(write.Entry);
        }

        return CounterHistory.Check(_history);
    }

    private static string[] OneInEachShard() => [.. Ids().DistinctBy(id => Extractor.ShardId(id)).Take(Shards)];

    private static IEnumerable<string> Ids() => Enumerable.Range(0, int.MaxValue).Select(number => $"{number}");

    private static string SuccessorOf(string cart, int adds) =>
        Ids().Where(id => Extractor.ShardId(id) == Extractor.ShardId(cart)).ElementAt(adds / ItemsPerCart);

    private async Task<bool> RecordAsync(ShopNode node, string cart, string? item)
    {
        Interlocked.Increment(ref _open);
        var entry = _history.Begin(node.Number, item is null ? new KeyValueOperation.Get(cart) : new KeyValueOperation.Increment(cart, 1));
        var answer = await node.Http.SendAsync(item is null ? HttpMethod.Get : HttpMethod.Put, $"/carts/{cart}/{item}");
        if (answer.Status == 200)
        {
            var items = JsonSerializer.Deserialize<string[]>(answer.Member("items"))!;
            _history.Done(entry, item is null ? items.Length : Array.IndexOf(items, item) + 1);
            Compare(cart, items);
        }
        else if (item is null || answer.Status == Answer.NotSent)
        {
            _history.NotApplied(entry);
        }
        else
        {
            _unanswered.Enqueue((entry, item));
        }

        Interlocked.Decrement(ref _open);
        return answer.Status == 200;
    }

    private void Compare(string cart, string[] items)
    {
        lock (_longest)
        {
            var known = _longest.GetValueOrDefault(cart, []);
            var common = known.AsSpan().CommonPrefixLength(items);
            if (common < Math.Min(known.Length, items.Length))
                _contradictions.Enqueue($"{DateTime.Now:HH:mm:ss.fff} cart {cart} has {known[common]} and {items[common]} at {common}");
            else if (items.Length > known.Length)
                _longest[cart] = items;
        }
    }
}
