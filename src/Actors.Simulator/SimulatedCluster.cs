using System.Reflection;
using Actors.Clustering;
using Actors.Membership;
using Actors.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Simulator;

/// <summary>The application's own <c>Main</c>, once for each node, with a network and disks in memory.</summary>
public sealed class SimulatedCluster
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan HealTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan AssertTimeout = TimeSpan.FromSeconds(30);

    private readonly List<SimulatedNode> _nodes = [];
    private readonly List<SimulatedNode> _ever = [];
    private bool _hasBeenHealthy;

    internal SimulatedCluster(SeedJob job, TestContext context)
    {
        Seed = job.Seed;
        Arguments = job.Arguments;
        Application = Assembly.Load(job.Application);
        Context = context;
        Random = RandomFor("test");
        Network = new MemoryNetwork(RandomFor("network"));
        Faults = new FaultInjector(this, job.Faults);
        Http = LoadBalancer.ClientFor(_nodes, RandomFor("http"));
    }

    /// <summary>The seed of this run.</summary>
    public int Seed { get; }

    /// <summary>For the test's own choices.</summary>
    public Random Random { get; }

    /// <inheritdoc cref="SimulateOptions.Arguments"/>
    public IReadOnlyList<string> Arguments { get; }

    /// <summary>False in a run in real time.</summary>
    public bool HasVirtualTime { get; } = Machine.Current is not null;

    /// <summary>Replaces services in each process, after the application has added its own. Set it before the start.</summary>
    public Action<IServiceCollection>? ConfigureServices { get; set; }

    /// <summary>For <see cref="StartAsync"/>. The default lacks partitions, stalled disks, blocked pools and wrong clocks.</summary>
    public IReadOnlyList<FaultKind> FaultKinds { get; set; } = [.. FaultInjector.DefaultKinds];

    /// <summary>The nodes, whether they run or not.</summary>
    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    /// <summary>True until the last fault has ended.</summary>
    public bool HasFaults => Faults.AreRunning;

    /// <summary>Reaches any node that listens, as a load balancer does. It answers 502 when that node ends.</summary>
    public HttpClient Http { get; }

    internal Assembly Application { get; }

    internal TestContext Context { get; }

    internal RunLog RunLog { get; } = new();

    internal MemoryNetwork Network { get; }

    internal FaultInjector Faults { get; }

    internal HostSetup Setup { get => field ?? throw NotStarted(); private set; }

    /// <summary>Starts the nodes, and waits until they are healthy. Then the seed's faults begin, about one in four seconds.</summary>
    /// <exception cref="TimeoutException">A node is not healthy after two minutes.</exception>
    public async Task StartAsync(int faults = 3, int nodes = 3, int clientNodes = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(faults);
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(clientNodes);
        if (_ever.Count > 0)
            throw new InvalidOperationException("the cluster has started already: call StartAsync once, and AddNode for further nodes");
        for (var i = 0; i < nodes + clientNodes; i++)
            NewNode(isClient: i >= nodes);
        Setup = new HostSetup(this, _nodes[..nodes]);
        _nodes.ForEach(node => node.StartIfDown());
        await HealAsync();
        _hasBeenHealthy = true;
        Faults.Start(Faults.Draw(faults, FaultKinds));
    }

    /// <summary>Begins one fault now. The task completes when it has ended.</summary>
    /// <param name="kind"><see cref="FaultKind.Crash"/> is a kill. <see cref="FaultKind.CutOneWay"/> separates two nodes.</param>
    /// <param name="duration">How long the nodes stay down, paused or cut off.</param>
    /// <param name="nodes">The nodes that it hits.</param>
    public Task InjectAsync(FaultKind kind, TimeSpan duration, params IReadOnlyList<SimulatedNode> nodes) =>
        Faults.InjectAsync(kind, nodes, duration);

    /// <summary>Starts a further node, which joins the cluster.</summary>
    public SimulatedNode AddNode(bool isClient = false)
    {
        var node = _hasBeenHealthy ? NewNode(isClient) : throw NotStarted();
        node.StartIfDown();
        return node;
    }

    /// <summary>Starts a program that calls <c>AddActorsClient</c>. It is not in <see cref="Nodes"/>, and gets no drawn fault.</summary>
    /// <typeparam name="TFrontEnd">Any type of that program.</typeparam>
    /// <param name="arguments">For its <c>Main</c>.</param>
    public SimulatedNode AddFrontEnd<TFrontEnd>(params IReadOnlyList<string> arguments)
    {
        var program = typeof(TFrontEnd).Assembly;
        var node = new SimulatedNode(this, _ever.Count + 1, isClient: true) { FrontEnd = program, Arguments = arguments };
        _ever.Add(_hasBeenHealthy ? node : throw NotStarted());
        node.StartIfDown();
        return node;
    }

    /// <summary>Decommissions a node, and then stops it for good.</summary>
    public async Task RemoveNodeAsync(SimulatedNode node)
    {
        ArgumentNullException.ThrowIfNull(node);
        Log($"{node} is decommissioned");
        var id = new NodeId(node.Name);
        if (!node.IsClient)
        {
            await AsOperatorAsync(admin => admin.DecommissionAsync([id]));
            await AsOperatorAsync(async admin =>
            {
                if (await admin.GetDecommissionAsync(id) is { IsDone: false } progress)
                    throw new TimeoutException($"{node} is not decommissioned after two minutes: {progress}");
            });
        }

        _nodes.Remove(node);
        node.KeepDownForGood();
        await node.StopAsync();

        Task AsOperatorAsync(Func<IClusterAdmin, Task> order) => EventuallyAsync(
            () => _nodes.First(other => other != node && other is { IsRunning: true, IsClient: false })
                .CallAsync(services => order(services.GetRequiredService<IClusterAdmin>())),
            HealTimeout);
    }

    /// <summary>Waits for the end of the faults, and until all nodes are healthy.</summary>
    /// <inheritdoc cref="StartAsync" path="/exception"/>
    public async Task HealAsync()
    {
        await Faults.Ended;
        await UntilHealthyAsync(_nodes.Concat(_ever.Where(node => node.FrontEnd is not null)));
        Log("all nodes are healthy");
    }

    /// <summary>Repeats an assertion until it holds. After the timeout, 30 s by default, its exception fails the test.</summary>
    public async Task EventuallyAsync(Func<Task> assert, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(assert);
        for (var end = RunLog.Elapsed + (timeout ?? AssertTimeout); ; await Task.Delay(2 * PollInterval))
        {
            try
            {
                await assert();
                return;
            }
            catch (Exception) when (RunLog.Elapsed < end)
            {
                // it may hold later
            }
        }
    }

    /// <summary>Adds a line to the log that a failure shows.</summary>
    public void Log(string text) => RunLog.Write("test", text);

    internal SeededRandom RandomFor(string purpose) => SeededRandom.For(Seed, purpose);

    internal SimulatedNode NodeOf(string name) => _ever.Single(node => node.Name == name);

    internal async Task UntilHealthyAsync(IEnumerable<SimulatedNode> nodes)
    {
        for (var end = RunLog.Elapsed + HealTimeout; ; await Task.Delay(PollInterval))
        {
            if (!_hasBeenHealthy && _nodes.Find(node => node.Process!.IsDead) is { } failed)
                throw new InvalidOperationException($"{failed} does not start: {failed.Process!.WhyEnded}");
            var reasons = (await Task.WhenAll(nodes.Select(node => node.WhyUnhealthyAsync()))).OfType<string>().ToList();
            if (reasons.Count == 0)
                return;
            if (RunLog.Elapsed > end)
                throw new TimeoutException($"not healthy after two minutes: {string.Join("; ", reasons)}");
        }
    }

    /// <summary>Returns the failure of the test, or null.</summary>
    internal async Task<string?> RunAsync(Func<SimulatedCluster, Task> test)
    {
        try
        {
            await test(this);
            if (_ever.Count == 0)
                throw NotStarted();
            await Faults.Ended;
            return null;
        }
        catch (Exception e)
        {
            return $"{e}";
        }
    }

    internal void End()
    {
        foreach (var node in _ever)
        {
            node.KeepDownForGood();
            node.Process?.Exit("the test is over");
        }
    }

    private static InvalidOperationException NotStarted() => new("the cluster has not started: await cluster.StartAsync() first");

    private SimulatedNode NewNode(bool isClient)
    {
        var node = new SimulatedNode(this, _ever.Count + 1, isClient);
        _ever.Add(node);
        _nodes.Add(node);
        return node;
    }
}
