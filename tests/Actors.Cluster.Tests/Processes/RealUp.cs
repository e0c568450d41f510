using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>A running <c>actors up</c> with its own ports, started as a user does, but without a terminal.</summary>
internal sealed partial class RealUp : IDisposable
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(40);

    /// <summary>So many nodes keep two cores busy with the runtime's own work, and a test ends before that is repaid.</summary>
    private const int Crowd = 10;

    private readonly LoggedProcess _process;
    private readonly HttpNode[] _nodes;
    private readonly string _folder;
    private readonly IReadOnlyList<string> _program;
    private readonly int _count;

    /// <param name="folder">Where it is started, for its log and what <c>kill</c> and <c>start</c> need to know; survives it.</param>
    /// <param name="data">For the nodes' data; null for a temporary folder of its own choice.</param>
    /// <param name="program">How <c>actors</c> is called; null for the built program.</param>
    /// <param name="config">What the nodes have in common; null for the default of <c>up</c>.</param>
    /// <param name="count">How many nodes that makes.</param>
    public RealUp(string folder, string? data = null, IReadOnlyList<string>? program = null, string? config = null, int count = 3)
    {
        _folder = folder;
        _count = count;
        _program = program ?? NodeProgram.Built;
        var port = Ports.FreeInARow(2 * count);
        var http = port + count;
        Urls = [.. Enumerable.Range(http, count).Select(p => FormattableString.Invariant($"http://127.0.0.1:{p}"))];
        _nodes = [.. Urls.Select(url => new HttpNode(url, null))];
        string[] arguments = ["up", "--port", FormattableString.Invariant($"{port}"), "--http-port", FormattableString.Invariant($"{http}")];
        _process = new LoggedProcess([.. _program, .. arguments, .. data is null ? Array.Empty<string>() : ["--data", data], .. config is null ? Array.Empty<string>() : ["--config", config]], Path.Combine(folder, "up.log"), folder);
        if (count >= Crowd)
        {
            _process.Variables["DOTNET_TC_CallCountingDelayMs"] = "100000";     // hexadecimal: no method is counted and compiled again
            _process.Variables["DOTNET_EnableWriteXorExecute"] = "0";           // it maps memory for each piece of new code
        }
    }

    /// <summary>Runs a test on a cluster that is up, and prints what <c>up</c> and its nodes said when it fails.</summary>
    /// <param name="output">Of the test.</param>
    /// <param name="test">Gets the cluster, and the folder that it was started in.</param>
    /// <param name="keepsData">With <c>--data</c>: the nodes' data and logs are in the folder.</param>
    /// <param name="config">What the nodes have in common; null for the default of <c>up</c>.</param>
    /// <param name="count">How many nodes that makes.</param>
    /// <param name="data">Data that is there already; null for none.</param>
    public static async Task WithAsync(ITestOutputHelper output, Func<RealUp, Scratch, Task> test, bool keepsData = true, string? config = null, int count = 3, string? data = null)
    {
        using var folder = new Scratch();
        using var up = new RealUp(folder.Path, data ?? (keepsData ? folder.File("data") : null), config: config, count: count);
        try
        {
            await up.StartAsync();
            await test(up, folder);
        }
        catch (Exception e) when (e is not SkipException)
        {
            output.WriteLine($"{up.Log}'actors up' {(up._process.IsRunning ? "runs" : "has ended")} at {DateTime.UtcNow:HH:mm:ss.fff}");
            foreach (var log in Directory.EnumerateFiles(folder.Path, "n*.log", SearchOption.AllDirectories))
            {
                var lines = Encoding.UTF8.GetString(Portable.ReadOpenFile(log)).Split('\n');
                output.WriteLine($"---- {log} ----\n{string.Join('\n', lines.TakeLast(60))}");
            }

            throw;
        }
    }

    public IReadOnlyList<string> Urls { get; }

    public IReadOnlyList<HttpNode> Nodes => _nodes;

    public string Log => _process.Log;

    /// <summary>Call it before the start.</summary>
    public void AddOptions(params string[] options) => _process.CommandLine = [.. _process.CommandLine, .. options];

    /// <summary>Starts it and waits until it says that the cluster is ready.</summary>
    public async Task StartAsync()
    {
        var before = Log.Length;
        _process.Start();
        await RealCluster.UntilAsync("'actors up' ready", () =>
        {
            Assert.True(_process.IsRunning, $"'actors up' ended: {Log[before..]}");
            return Log[before..].Contains("ready", StringComparison.Ordinal);
        });
    }

    /// <summary>Starts it, kills the first node that it names, and returns its exit code.</summary>
    public Task<int> StartAndKillANodeAsync()
    {
        _process.Start();
        var named = Match.Empty;
        Assert.True(SpinWait.SpinUntil(() => (named = NamedProcess().Match(Log)).Success, StopLimit), $"'actors up' named no process: {Log}");      // an await could continue only after the node is ready
        Linux.Send(int.Parse(named.Groups[1].Value, CultureInfo.InvariantCulture), Signal.Kill);
        return _process.EndAsync(StopLimit);
    }

    /// <summary>Waits until every node runs, answers every other one, and is in the view. With <paramref name="members"/>, waits until the view has this many members.</summary>
    public Task<ClusterStatus> WholeAsync(int? members = null) => RealCluster.UntilAsync($"{members ?? _count} members of every group, one of them primary or head", async () =>
        await StatusAsync() is { } status && (members is not null || status.Nodes.All(node => node.Reachable)) && status.Groups.All(group => group.IsWhole(members ?? _count)) ? status : null);

    /// <summary>What the first node that answers says.</summary>
    public async Task<ClusterStatus?> StatusAsync()
    {
        foreach (var node in _nodes)
        {
            if (await node.StatusAsync() is { } status)
                return status;
        }

        return null;
    }

    /// <summary>Runs another command of the program against this cluster.</summary>
    public Task<CommandResult> CommandAsync(params string[] arguments) =>
        NodeProgram.RunAsync([.. _program, .. arguments, "--at", string.Join(',', Urls)], _folder);

    /// <summary>Sends a signal and returns the exit code.</summary>
    public Task<int> EndAsync(Signal signal)
    {
        _process.Send(signal);
        return _process.EndAsync(StopLimit);
    }

    /// <summary>kill -9 of <c>up</c> alone.</summary>
    public void Kill() => _process.Kill();

    public void Dispose()
    {
        var nodes = _process.IsRunning ? KillNodes() : [];
        _process.Dispose();
        SpinWait.SpinUntil(() => !nodes.Any(NodeProgram.IsAlive), StopLimit);        // only then may the folder be deleted
        foreach (var node in _nodes)
            node.Dispose();
    }

    /// <summary>Returns their process ids.</summary>
    private int[] KillNodes()
    {
        if (!OperatingSystem.IsLinux())
        {
            _process.Kill(withChildren: true);
            return [.. NamedProcess().Matches(Log).Select(named => int.Parse(named.Groups[1].Value, CultureInfo.InvariantCulture))];
        }

        var nodes = Linux.ChildrenOf(_process.Pid);
        foreach (var node in nodes)
            Linux.Send(node, Signal.Kill);
        return nodes;
    }

    [GeneratedRegex(@"pid (\d+) ")]
    private static partial Regex NamedProcess();
}
