using System.Reflection;
using Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Simulator;

/// <summary>A node does not run, or has ended during a call. That call may have taken effect.</summary>
public sealed class NodeDownException(string message) : Exception(message);

/// <summary>One machine. A process that ends starts again, as under a service manager. The node's services include this object.</summary>
public sealed class SimulatedNode
{
    private const int FirstPort = 25_000;       // only a name: nothing listens

    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestLaunch = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(30);

    private readonly SimulatedCluster _cluster;
    private int _holds;     // the faults that keep it down
    private int _calls;

    internal SimulatedNode(SimulatedCluster cluster, int number, bool isClient)
    {
        _cluster = cluster;
        Name = $"n{number}";
        IsClient = isClient;
        Address = new NodeAddress("127.0.0.1", FirstPort + number);
        Disk = new MemoryDisk(cluster.RandomFor($"disk {Name}"), () => cluster.Faults.OnMoment(FaultInjector.Write, this));
    }

    /// <summary>Such as <c>n1</c>. In the log, <c>n1.2</c> is its second process.</summary>
    public string Name { get; }

    /// <summary>True for a client node, which has no disk.</summary>
    public bool IsClient { get; }

    /// <summary>How many processes have started.</summary>
    public int Starts { get; private set; }

    /// <summary>True when its host has started, and does not stop.</summary>
    public bool IsRunning => Process is { Services: not null, IsStopping: false };

    /// <summary>How far its wall clock is ahead of the test's. Only <see cref="TestKit.FaultKind.ClockJump"/> changes it.</summary>
    public TimeSpan ClockError => Clock.Error;

    /// <summary>As <see cref="SimulatedCluster.Http"/>, for this node alone.</summary>
    public HttpClient Http => field ??= LoadBalancer.ClientFor([this], _cluster.RandomFor($"http {Name}"));

    /// <summary>The program of a front end; null for the application.</summary>
    internal Assembly? FrontEnd { get; init; }

    /// <summary>They follow those of the cluster.</summary>
    internal IReadOnlyList<string> Arguments { get; init; } = [];

    internal NodeAddress Address { get; }

    internal MemoryDisk Disk { get; }

    internal NodeClock Clock { get; } = new();

    internal NodeProcess? Process { get; private set; }

    internal bool HasCalls => _calls > 0;

    /// <summary>Runs code in the node's process, with a scope of its services. Do not use those services elsewhere.</summary>
    /// <exception cref="NodeDownException">The node does not run, or ends before the answer.</exception>
    public Task<T> CallAsync<T>(Func<IServiceProvider, Task<T>> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return RunAsync(services =>
        {
            _cluster.Faults.OnMoment(FaultInjector.Request, this);
            return work(services);
        });
    }

    /// <inheritdoc cref="CallAsync{T}"/>
    public Task CallAsync(Func<IServiceProvider, Task> work) => CallAsync(async services =>
    {
        await work(services);
        return true;
    });

    /// <inheritdoc/>
    public override string ToString() => Name;

    /// <summary>Null when the node is ready, and none of its other checks is unhealthy.</summary>
    internal async Task<string?> WhyUnhealthyAsync()
    {
        try
        {
            var report = await RunAsync(services => services.GetRequiredService<HealthCheckService>()
                .CheckHealthAsync(check => check.Tags.Overlaps(["replication", "akka.cluster"])));
            var failing = report.Entries.Where(each => each.Value.Status is HealthStatus.Unhealthy || IsNotReady(each.Value));
            return IsRunning ? failing.Select(each => $"{Name}, {each.Key}: {each.Value.Description}").FirstOrDefault() : $"{Name} stops";
        }
        catch (NodeDownException e)
        {
            return e.Message;
        }

        static bool IsNotReady(HealthReportEntry entry) => entry.Tags.Contains("ready") && entry.Status is not HealthStatus.Healthy;
    }

    internal void StartIfDown()
    {
        if (_holds > 0 || Process is { IsDead: false })
            return;
        Starts++;
        Process = new NodeProcess(_cluster, this) { Clock = Clock };
        _cluster.RunLog.Write(Process.Name, "starts");
        Process.Start(_cluster.RandomFor(Process.Name).Between(TimeSpan.Zero, LongestLaunch));
        _ = RestartAfterAsync(Process);
    }

    /// <summary>Starts no process before a task has ended.</summary>
    internal async Task KeepDownAsync(Task until)
    {
        _holds++;
        await until;
        _holds--;
        StartIfDown();
    }

    internal void KeepDownForGood() => _holds++;

    internal async Task StopAsync()
    {
        var process = Process!;
        process.RequestStop();
        await process.Ended.WaitAsync(GracePeriod)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        process.Exit($"killed, because its stop takes {GracePeriod.TotalSeconds} s");
    }

    private async Task RestartAfterAsync(NodeProcess process)
    {
        await process.Ended;
        await Task.Delay(RestartDelay);
        if (Process == process)
            StartIfDown();
    }

    // The call is work of the node, and its answer work of the test. So a kill drops only the first.
    private async Task<T> RunAsync<T>(Func<IServiceProvider, Task<T>> work)
    {
        if (Process is not { Services: { } services } process)
        {
            await Task.Delay(1);        // a caller may try again at once
            throw new NodeDownException($"{Name} does not run");
        }

        var answer = new TaskCompletionSource<Task<T>>();
        process.Post(() => _ = AnswerAsync(), _cluster.Network.DrawDelay());
        Interlocked.Increment(ref _calls);
        await Task.WhenAny(answer.Task, process.Ended);
        Interlocked.Decrement(ref _calls);
        return answer.Task.IsCompleted ? await await answer.Task : throw new NodeDownException($"{process.Name} has ended");

        async Task AnswerAsync()
        {
            var call = InScopeAsync();
            await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isDisposed = process.IsStopping && call.Exception?.InnerException is ObjectDisposedException;
            if (!process.IsDead && !isDisposed)
                _cluster.Context.Post(_ => answer.SetResult(call), state: null);
        }

        async Task<T> InScopeAsync()
        {
            await using var scope = services.CreateAsyncScope();
            return await work(scope.ServiceProvider);
        }
    }
}
