using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Cluster.Tests;

/// <summary>Clients at every node that work through all faults. Checks their answers at the end.</summary>
/// <remarks>
/// There are three kinds of clients. Two <see cref="RegisterClient"/>s at each node record a history, which must be linearizable. One client counts: each step
/// has an idempotency token and is repeated at the next node until it is acknowledged, so the total shows lost or repeated steps. One client writes new keys,
/// and every acknowledged key must exist at the end.
/// </remarks>
internal sealed class Workload : IDisposable
{
    private const string Counter = "counter";
    private const string KeyPrefix = "w-";
    private const int RegisterClientsPerNode = 2;
    private const int Steps = 40;
    private static readonly TimeSpan ProgressLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan FinishLimit = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(15);

    private readonly IReadOnlyList<HttpNode> _nodes;
    private readonly ITestOutputHelper _output;
    private readonly TimeSpan _pause;
    private readonly CancellationTokenSource _stop = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Task _clients;
    private readonly ConcurrentDictionary<string, long> _sums = new();              // token of a step → the answered sum
    private readonly ConcurrentDictionary<string, string> _written = new();         // acknowledged keys
    private readonly ConcurrentDictionary<string, string> _attempted = new();       // all keys
    private int _repeats;
    private int _nextClient = 1000;

    /// <summary>Starts the clients.</summary>
    /// <param name="pause">The mean time between two requests of a client.</param>
    public Workload(IReadOnlyList<HttpNode> nodes, ITestOutputHelper output, int seed, TimeSpan pause)
    {
        (_nodes, _output, _pause) = (nodes, output, pause);
        output.WriteLine($"seed {seed}");
        History = new History<KeyValueOperation, KeyValueResult>(() => _clock.Elapsed);
        var random = new Random(seed);
        var registers = nodes.SelectMany((node, n) => Enumerable.Range(1, RegisterClientsPerNode)
            .Select(c => new RegisterClient(10 * (n + 1) + c, node, History, new Random(random.Next())).RunAsync(2 * pause, _stop.Token)));
        var counters = nodes.Select((_, n) => CountAsync(n));
        var writers = nodes.Select((node, n) => WriteKeysAsync(node, n));
        _clients = Task.WhenAll([.. registers, .. counters, .. writers]);
    }

    public History<KeyValueOperation, KeyValueResult> History { get; }

    /// <summary>The largest number of attempts that a counting step needed. Each attempt goes to the next node.</summary>
    public int MostAttempts { get; private set; } = 1;

    /// <summary>Starts a cluster with clients, runs <paramref name="test"/>, and then checks the clients' answers. At the end of the test, all nodes must be members.</summary>
    /// <param name="output">Gets a summary, and the nodes' logs if the test fails.</param>
    /// <param name="test">Causes the faults.</param>
    /// <param name="network">See <see cref="RealCluster.StartAsync"/>.</param>
    /// <param name="settings">See <see cref="RealCluster.StartAsync"/>.</param>
    /// <param name="links">See <see cref="RealCluster.StartAsync"/>.</param>
    /// <param name="spares">See <see cref="RealCluster.StartAsync"/>.</param>
    /// <param name="build">See <see cref="RealCluster.StartAsync"/>.</param>
    public static Task RunAsync(ITestOutputHelper output, Func<RealCluster, Workload, Task> test, Network? network = null, string settings = "", int links = 0, int spares = 0, NodeBuild? build = null) =>
        RealCluster.WithAsync(output, cluster => RunAsync(output, [.. cluster.Nodes.Select(node => node.Http)], work => test(cluster, work)), network, settings, links: links, spares: spares, build: build);

    /// <summary>Runs <paramref name="test"/> with clients at nodes that run already, and then checks the clients' answers.</summary>
    public static async Task RunAsync(ITestOutputHelper output, IReadOnlyList<HttpNode> nodes, Func<Workload, Task> test)
    {
        using var work = new Workload(nodes, output, Random.Shared.Next(), Pause);
        await work.ProgressAsync();
        await test(work);
        await work.ProgressAsync();
        await work.FinishAsync();
    }

    /// <summary>Waits until this many further steps have been acknowledged.</summary>
    public async Task ProgressAsync(int steps = Steps)
    {
        var start = _sums.Count;
        var poll = new Poller(ProgressLimit, Pause.TotalMilliseconds);
        await poll.UntilAsync(CountStepsAsync, done => done >= steps, $"{steps} acknowledged steps");

        async Task<int> CountStepsAsync()
        {
            if (_clients.IsFaulted)
                await _clients;
            return _sums.Count - start;
        }
    }

    /// <summary>Pauses a node for at least <paramref name="time"/>. When the others have made progress without it, it gets reads and increments for the history.</summary>
    public async Task AskWhilePausedAsync(RealNode node, TimeSpan time)
    {
        var clients = Enumerable.Range(0, 4 * RegisterClient.Keys.Count).Select(_ => ClientAt(node.Http)).ToArray();
        node.Pause();
        var pause = Task.Delay(time);
        await ProgressAsync();

        // These requests wait in the sockets of the paused process. It handles them first when it continues, and still believes in its old role.
        var late = clients.Select((client, i) => client.DoAsync(Operation(RegisterClient.Keys[i % RegisterClient.Keys.Count], i))).ToArray();
        await pause;
        node.Resume();
        var answers = await Task.WhenAll(late);
        _output.WriteLine($"asked {node} while it stood still: {string.Join(", ", answers.CountBy(answer => answer.Status).Select(count => $"{count.Value} x {count.Key}"))}");

        static KeyValueOperation Operation(string key, int i) => i % 4 == 3 ? new KeyValueOperation.Increment(key, 1) : new KeyValueOperation.Get(key);
    }

    public void Dispose() => _stop.Dispose();

    /// <summary>Stops the clients and checks their answers.</summary>
    public async Task FinishAsync()
    {
        await _stop.CancelAsync();
        await _clients.WaitAsync(FinishLimit);
        foreach (var node in _nodes)
        {
            var reader = ClientAt(node);
            foreach (var key in RegisterClient.Keys)
                await RealCluster.UntilAsync($"a read of {key} at {node.Url}", async () => await reader.ReadAsync(key) is { Status: 200 or 404 } answer ? answer : null);
        }

        var outcomes = History.Entries.CountBy(entry => entry.Outcome).ToDictionary();
        _output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{_clock.Elapsed.TotalSeconds:f1} s; registers: {string.Join(", ", outcomes.Select(o => $"{o.Value} {o.Key}"))}; counter: {_sums.Count} steps, {_repeats} repeats; keys: {_written.Count} acknowledged of {_attempted.Count}"));
        await RequireCountedOnceAsync();
        await RequireEveryKeyAsync();
        var result = Linearizability.Check(new KeyValueModel(), History);
        Assert.True(result.IsLinearizable, $"{result.Verdict}: {result.Explanation}");
    }

    public Moment Now() => new([.. _written.Keys], [.. _attempted.Keys], _sums.Count);

    /// <summary>Checks that the nodes have the data of one moment between two others, as after the restore of a backup.</summary>
    public async Task RequireMomentBetweenAsync(Moment first, Moment last)
    {
        var there = await _nodes[0].ScanAsync(KeyPrefix);
        Assert.Empty(first.Written.Except(there.Keys));
        Assert.Empty(there.Keys.Except(last.Attempted));
        Assert.DoesNotContain(there, key => _attempted[key.Key] != key.Value);

        // Each client writes one key after the other, in any shard. So no key may come after an acknowledged one that is missing.
        foreach (var client in _attempted.Keys.GroupBy(key => key.Split('-')[1]))
        {
            var keys = client.OrderBy(key => int.Parse(key.Split('-')[2], CultureInfo.InvariantCulture));
            Assert.DoesNotContain(keys.SkipWhile(key => there.ContainsKey(key) || !_written.ContainsKey(key)), there.ContainsKey);
        }

        var steps = int.Parse((await TotalAsync()).Body, CultureInfo.InvariantCulture);
        Assert.InRange(steps, first.Steps, last.Steps + _nodes.Count);      // each client may have had a step under way
        _output.WriteLine($"restored: {there.Count} keys of {_written.Count}, and {steps} steps of {_sums.Count}");
    }

    private Task<Answer> TotalAsync() =>
        RealCluster.UntilAsync("the counter", async () => await _nodes[0].GetAsync(Counter) is { Status: 200 } answer ? answer : null);

    private RegisterClient ClientAt(HttpNode node) => new(Interlocked.Increment(ref _nextClient), node, History, new Random(0));

    private async Task RequireCountedOnceAsync()
    {
        var total = await TotalAsync();
        var expected = _sums.Count.ToString(CultureInfo.InvariantCulture);
        Assert.True(total.Body == expected, $"{expected} steps were acknowledged, the counter is at {total}");
        Assert.Equal(Enumerable.Range(1, _sums.Count).Select(sum => (long)sum), _sums.Values.Order());
    }

    private async Task RequireEveryKeyAsync()
    {
        foreach (var node in _nodes)
        {
            var there = await node.ScanAsync(KeyPrefix);
            Assert.DoesNotContain(_written, key => there.GetValueOrDefault(key.Key) != key.Value);
            Assert.DoesNotContain(there, key => _attempted.GetValueOrDefault(key.Key) != key.Value);
        }
    }

    private async Task CountAsync(int client)
    {
        for (var (step, node) = (1, client); !_stop.IsCancellationRequested; step++)
        {
            var token = string.Create(CultureInfo.InvariantCulture, $"c{client}-{step}");
            for (var attempt = 1; ; attempt++)
            {
                MostAttempts = Math.Max(MostAttempts, attempt);
                var answer = await _nodes[node].IncrAsync(Counter, 1, ("Idempotency-Key", token));
                if (answer.Status == 200)
                {
                    _sums[token] = long.Parse(answer.Body, CultureInfo.InvariantCulture);
                    break;
                }

                Assert.True(answer.Status is 429 or 503 or 504 or Answer.NotSent or Answer.Broken, $"step {token} was answered {answer}");
                Interlocked.Increment(ref _repeats);
                node = (node + 1) % _nodes.Count;    // with the same token
                await Task.Delay(_pause);
            }

            await Task.Delay(_pause);
        }
    }

    private async Task WriteKeysAsync(HttpNode node, int client)
    {
        for (var number = 1; !_stop.IsCancellationRequested; number++)
        {
            var (key, value) = (string.Create(CultureInfo.InvariantCulture, $"{KeyPrefix}{client}-{number}"), string.Create(CultureInfo.InvariantCulture, $"{client}/{number}"));
            _attempted[key] = value;
            if ((await node.PutAsync(key, value)).Status == 204)
                _written[key] = value;
            await Task.Delay(_pause);
        }
    }

    /// <summary>The acknowledged keys, all keys that were sent, and the number of acknowledged steps.</summary>
    internal sealed record Moment(string[] Written, string[] Attempted, int Steps);
}
