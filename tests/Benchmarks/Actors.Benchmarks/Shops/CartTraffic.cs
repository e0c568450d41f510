using System.Collections.Concurrent;
using System.Diagnostics;

namespace Actors.Benchmarks.Shops;

/// <summary>A confirmed write, with the times of <see cref="CartTraffic.Now"/>.</summary>
internal sealed record CartWrite(string Cart, string Item, double Sent, double Answered);

/// <summary>Writes new items to some carts in turn. No write waits for an earlier one (an open loop).</summary>
internal sealed class CartTraffic : IAsyncDisposable
{
    private const int LimitSeconds = 90;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly PeriodicTimer _timer = new(Interval);
    private readonly CancellationTokenSource _abort = new();
    private readonly ConcurrentQueue<CartWrite> _confirmed = new();
    private readonly ShopClient _client;
    private readonly string[] _carts;
    private readonly Task<int> _sending;
    private volatile int[] _nodes = [];

    public CartTraffic(ShopClient client, string[] carts, int avoided)
    {
        _client = client;
        _carts = carts;
        Avoid(avoided);
        _sending = SendAsync();
    }

    /// <summary>Seconds since the start.</summary>
    public double Now => _clock.Elapsed.TotalSeconds;

    public IReadOnlyCollection<CartWrite> Confirmed => _confirmed;

    public string? FirstError { get; private set; }

    /// <summary>Sends further requests to the two other nodes.</summary>
    public void Avoid(int node) => _nodes = [.. ShopCluster.Numbers.Where(other => other != node)];

    /// <summary>Waits until each cart has confirmed a write that is sent after this call. Returns the time of the last cart.</summary>
    public async Task<double> AllAnswerAsync(CancellationToken cancellation)
    {
        var since = Now;
        while (true)
        {
            await Task.Delay(PollInterval, cancellation);
            var carts = _confirmed.Where(write => write.Sent > since).ToLookup(write => write.Cart, write => write.Answered);
            if (carts.Count == _carts.Length)
                return carts.Max(answers => answers.Min());
            if (Now - since > LimitSeconds)
                throw new BenchmarkException($"only {carts.Count} of {_carts.Length} carts confirmed a write within {LimitSeconds} s");
        }
    }

    /// <summary>Stops sending, and waits for the open writes. Returns the number of writes that were not confirmed.</summary>
    public async Task<int> DrainAsync()
    {
        _timer.Dispose();
        return await _sending - _confirmed.Count;
    }

    /// <summary>Counts the writes that are confirmed so far, and missing from their carts.</summary>
    public async Task<int> LostAsync(CancellationToken cancellation)
    {
        var confirmed = _confirmed.ToLookup(write => write.Cart, write => write.Item);
        var lost = await Task.WhenAll(
            confirmed.Select(async cart => cart.Except(await _client.ItemsAsync(_nodes[0], cart.Key, cancellation)).Count()));
        return lost.Sum();
    }

    public async ValueTask DisposeAsync()
    {
        await _abort.CancelAsync();
        await DrainAsync();
        _abort.Dispose();
    }

    private async Task<int> SendAsync()
    {
        var writes = new List<Task>();
        while (await _timer.WaitForNextTickAsync())
        {
            var (turn, cart) = Math.DivRem(writes.Count, _carts.Length);
            writes.Add(WriteAsync(_nodes[(turn + cart) % _nodes.Length], _carts[cart], $"{turn}"));
        }

        await Task.WhenAll(writes);
        return writes.Count;
    }

    private async Task WriteAsync(int node, string cart, string item)
    {
        var sent = Now;
        try
        {
            await _client.AddAsync(node, cart, item, _abort.Token);
            _confirmed.Enqueue(new CartWrite(cart, item, sent, Now));
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            FirstError ??= $"sent at {DateTime.Now.AddSeconds(sent - Now):HH:mm:ss.fff}: {error.Message}";
        }
    }
}
