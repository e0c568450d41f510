using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Actors.Edge.Peers;
using Actors.Hosting.Http;
using Actors.Hosting.Http.Platform;
using Actors.Node.Commands;
using Actors.Node.Platform;

namespace Actors.Node.Up;

/// <summary>The processes of a plan. Publishes a <see cref="ClusterRun"/> for other commands while it runs.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    private readonly HttpClient _http;
    private readonly ClientIdentity _identity;
    private readonly Lock _publishing = new();
    private readonly string _runFile;
    private readonly DateTime _started;
    private readonly CheckedWriter _writer;
    private readonly NodeProcess? _origin;
    private readonly ClusterPlan _plan;
    private NodeProcess? _next;

    /// <param name="plan">The planned nodes.</param>
    /// <param name="runFolder">The folder where other commands look for running clusters.</param>
    public Cluster(ClusterPlan plan, string runFolder)
    {
        _plan = plan;
        _identity = ClientIdentity.Load(plan.TlsFolder, "");
        _http = new HttpClient(_identity.Handler()) { Timeout = TimeSpan.FromSeconds(2) };
        _runFile = ClusterRun.FileOf(runFolder, plan.Nodes[0].Http.Port);
        using (var self = Process.GetCurrentProcess())
            _started = ClusterRun.StartOf(self);
        _writer = new CheckedWriter([.. plan.Nodes.Select(node => new Uri(node.Url))], _identity, _runFile);
        Processes = [.. plan.Nodes.Select(ProcessOf)];
        PlanNext();
        _origin = plan.Origin is { } origin
            ? new NodeProcess(origin, Publish, Self.With(origin.Name, "--supervised", "--http-port", $"{origin.Http.Port}"))
            : null;
        Unpublished = TryPublish(() =>
        {
            Directory.CreateDirectory(runFolder);
            foreach (var node in All.Append(_next).OfType<NodeProcess>().Select(process => process.Node))
            {
                SharedFile.Delete(ClusterRun.StartRequest(_runFile, node.Name));
                SharedFile.Delete(ClusterRun.StopRequest(_runFile, node.Name));
            }

            WriterProgress.Delete(_runFile);
            Run().Write(_runFile);
        });
    }

    /// <summary>Why other commands cannot find this cluster, for example because the user has no home folder. Null when they can.</summary>
    public string? Unpublished { get; }

    public IReadOnlyList<NodeProcess> Processes { get; private set; }

    /// <summary>The example origin of a delivery network.</summary>
    public RunNode? Origin => _origin?.State;

    public bool Restores => _plan.RestoreFrom is not null;

    private IEnumerable<NodeProcess> All => _origin is null ? Processes : [.. Processes, _origin];

    public void Start()
    {
        Children.Prepare();
        foreach (var process in All)
            process.Start();
    }

    /// <summary>Stops and starts the nodes that other commands have named since the last call, and the built-in writer. Kills a node that has not stopped within <paramref name="limit"/>.</summary>
    public async Task ActAsRequestedAsync(TimeSpan limit)
    {
        await _writer.FollowRequestAsync();
        if (_next is not null && File.Exists(ClusterRun.StartRequest(_runFile, _next.Node.Name)))
        {
            _plan.WriteApplicationConfig(_next.Node);
            Processes = [.. Processes, _next];
            PlanNext();
        }

        foreach (var process in All)
        {
            var (stop, start) = (ClusterRun.StopRequest(_runFile, process.Node.Name), ClusterRun.StartRequest(_runFile, process.Node.Name));
            if (File.Exists(stop))
            {
                await process.StopAsync(limit);
                SharedFile.Delete(stop);      // only now, because the command waits until the file is gone
            }

            if (File.Exists(start))
            {
                process.Start(NewProgramOf(process.Node, SharedFile.Read(start)));
                SharedFile.Delete(start);
            }
        }
    }

    /// <summary>The status from the first node that answers. Null when none answers.</summary>
    public Task<StatusDocument?> StatusAsync() => ReadAsync<StatusDocument>("/v1/status");

    /// <summary>The same for the edges. Null also when the cluster is no delivery network.</summary>
    public async Task<NetworkStatus?> EdgesAsync() => _plan.Network is not null ? await ReadAsync<NetworkStatus>("/v1/edges") : null;

    /// <summary>The first health check that a restore or an application does not pass yet. A route that is missing passes.</summary>
    public async Task<string?> UnhealthyAsync()
    {
        var restores = _plan.Nodes.Where(_ => Restores).Select(node => node.Url + "/healthz/ready");
        foreach (var url in restores.Concat(_plan.Nodes.Where(node => node.Web is not null).Select(node => node.WebUrl + "/healthz")))
        {
            if (await HealthQuestion.AskAsync(_http, url) is null or HttpStatusCode.ServiceUnavailable)
                return url;
        }

        return null;
    }

    private NodeProcess ProcessOf(PlannedNode node) => new(node, Publish, _plan.Application?.StartOf(node));

    private ProcessStartInfo? NewProgramOf(PlannedNode node, string assembly) =>
        assembly.Length > 0 && _plan.Application is { } application ? (application with { Assembly = assembly }).StartOf(node) : null;

    private void PlanNext() => _next = _plan.Application is null ? null : ProcessOf(_plan.ApplicationNode(Processes.Count));

    private async Task<T?> ReadAsync<T>(string path) where T : class
    {
        foreach (var process in Processes.Where(process => process.State.Pid > 0))
        {
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, process.Node.Url + path);
                _identity.Sign(request);
                using var answer = (await _http.SendAsync(request)).EnsureSuccessStatusCode();
                return (await Answer.OfAsync(answer)).As<T>();
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException or CommandException)
            {
                // This node has not started yet, or is stopped or paused. Ask the next one.
            }
        }

        return null;
    }

    /// <summary>Kills all nodes.</summary>
    public void Kill()
    {
        foreach (var process in All)
            process.Kill();
    }

    /// <summary>Stops all nodes, and kills those that have not stopped within <paramref name="limit"/>.</summary>
    public async Task StopAsync(TimeSpan limit)
    {
        await _writer.DisposeAsync();
        await Task.WhenAll(All.Select(process => process.StopAsync(limit)));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(TimeSpan.Zero);
        lock (_publishing)
            TryPublish(() => SharedFile.Delete(_runFile));
        if (_plan.Application?.Builds is { } builds && Directory.Exists(builds))
            TryPublish(() => SharedFile.DeleteFolder(builds));
        foreach (var process in All)
            process.Dispose();
        _http.Dispose();
    }

    private void Publish()
    {
        lock (_publishing)
            TryPublish(() => Run().Write(_runFile));
    }

    private ClusterRun Run() =>
        new(Environment.ProcessId, _started, [.. Processes.Select(process => process.State)], _plan.TlsFolder, Origin)
        { Next = _next?.State, Project = _plan.Application?.Project, Builds = _plan.Application?.Builds };

    /// <summary>Writes to the run folder. Returns why that failed, or null. The nodes run without it, but other commands cannot find the cluster.</summary>
    private static string? TryPublish(Action write)
    {
        try
        {
            write();
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}
