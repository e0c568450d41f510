using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Actors.Cluster.Tests.Failover.RandomFaults;

/// <summary>A supervised process of the template in a network namespace. The test reaches it also while it is cut off.</summary>
internal sealed class ShopNode : IDisposable
{
    private const string Url = "http://127.0.0.1:8080";
    private const string TimeFormat = "HH:mm:ss.fff";

    private readonly Lock _lock = new();
    private readonly LoggedProcess _process;
    private bool _isHeld;
    private int _starts;

    public ShopNode(int number, Network network, string program, string folder, string settings, params string[] arguments)
    {
        Number = number;
        Http = new HttpNode(Url, network.Namespace(number));
        LogFile = Path.Combine(folder, $"{this}.log");
        var all = Enumerable.Range(1, network.Count).ToList();
        File.WriteAllText(Path.Combine(folder, $"{this}.conf"), $$"""
            actors {
              cluster = app, node = {{this}}, data-directory = {{this}}, insecure = on, address = {{AddressOf(number)}}, http.port = 8081
              initial-nodes = [{{string.Join(", ", all.Select(node => $"n{node}"))}}]
              seeds = [{{string.Join(", ", all.Select(AddressOf))}}]
            }
            {{settings}}
            """);
        string[] inNamespace = ["ip", "netns", "exec", network.Namespace(number)];
        string[] logging =
        [
            $"--Logging:Console:FormatterOptions:TimestampFormat={TimeFormat} ",
            "--Logging:LogLevel:Akka.Cluster=Debug",        // the level of Akka's information, such as a rebalance
            "--Logging:LogLevel:Microsoft.AspNetCore.Diagnostics=None",     // a trace for each request that times out
        ];
        string[] template =
            [NodeProgram.DotNet, "exec", program, .. arguments, "--contentRoot", Path.GetDirectoryName(program)!, "--urls", Url];
        _process = new LoggedProcess([.. inNamespace, .. template, .. logging], LogFile, folder)
        {
            Variables = { ["ACTORS_CONFIG"] = $"{this}.conf" },
        };

        static string AddressOf(int node) => $"\"{Network.Address(node)}:4051\"";
    }

    public int Number { get; }

    public HttpNode Http { get; }

    public string LogFile { get; }

    public int Starts => Volatile.Read(ref _starts);

    /// <summary>For each start, the time until the web server answered.</summary>
    public ConcurrentQueue<TimeSpan> StartTimes { get; } = [];

    /// <summary>The time since its coordinator last began to move a shard. Null if it never has.</summary>
    public TimeSpan? SinceRebalance
    {
        get
        {
            var log = _process.Log;
            var found = log.LastIndexOf("Starting rebalance for shards", StringComparison.Ordinal);
            if (found < 0)
                return null;
            var time = log.AsSpan(log.LastIndexOf('\n', found) + 1, TimeFormat.Length);
            return TimeOnly.FromDateTime(DateTime.Now) - TimeOnly.ParseExact(time, TimeFormat, CultureInfo.InvariantCulture);
        }
    }

    /// <summary>Starts the process whenever it has ended.</summary>
    public async Task SuperviseAsync(CancellationToken stop)
    {
        Stopwatch? starting = null;
        for (; !stop.IsCancellationRequested; await Task.Delay(100, CancellationToken.None))
        {
            if (StartIfEnded())
                starting = Stopwatch.StartNew();
            if (starting is null || await Http.SendAsync(HttpMethod.Get, "/") is not { Status: 200 })
                continue;
            StartTimes.Enqueue(starting.Elapsed);
            starting = null;
        }
    }

    /// <summary>The process stays down until <see cref="Release"/>.</summary>
    public void Kill()
    {
        lock (_lock)
        {
            _isHeld = true;
            _process.Kill();
        }
    }

    public void Release()
    {
        lock (_lock)
            _isHeld = false;
    }

    public void Send(Signal signal)
    {
        lock (_lock)
        {
            if (_process.IsRunning)
                _process.Send(signal);
        }
    }

    public void Dispose()
    {
        _process.Dispose();
        Http.Dispose();
    }

    public override string ToString() => $"n{Number}";

    private bool StartIfEnded()
    {
        lock (_lock)
        {
            if (_isHeld || _process.IsRunning)
                return false;
            _process.Start();
            _starts++;
            return true;
        }
    }
}
