using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting.Http.Platform;
using Actors.Hosting.Http.Recording;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting.Http;

/// <summary>A node of <c>actors up</c>, as the page in the browser shows it.</summary>
/// <param name="Name">The node.</param>
/// <param name="State"><c>running</c>, <c>paused</c>, or how its process ended.</param>
/// <param name="Http">Its base URL. A node that was cut off early does not know it otherwise.</param>
internal sealed record UpNode(string Name, string State, string Http);

/// <summary>The <c>actors up</c> that runs this node: its nodes, and the built-in writer if it was started.</summary>
internal sealed record UpState(IReadOnlyList<UpNode> Nodes, WriterProgress? Writer);

/// <summary><c>POST /v1/up/nodes/{node}?do=kill</c> and <c>PUT</c>, <c>DELETE /v1/up/writer</c>: lets a person try out what happens to a cluster that <c>actors up</c> runs.</summary>
/// <remarks>
/// All nodes of such a cluster are processes of the same user on this machine. So each node can end and stop the processes of the others. Process ids come from the file of <c>up</c>, never from
/// a request.
/// </remarks>
internal sealed class UpCluster(NodeInfo self, FaultSwitch? faults) : IApiFeature
{
    private static readonly TimeSpan ForwardTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Adds the routes, and the dashboard's buttons. Without <paramref name="faults"/>, the routes refuse.</summary>
    public static IServiceCollection AddTo(IServiceCollection services, NodeInfo node, FaultSwitch? faults)
    {
        var up = new UpCluster(node, faults);
        return services.AddSingleton(up).AddSingleton<IApiFeature>(up);
    }

    public IEnumerable<ApiRoute> Routes =>
    [
        new("POST", "/v1/up/nodes/{node}", Right.Operate, "tryOutNode",
            "Kills, starts, pauses, cuts off or slows a node of 'actors up'. The parameter do is kill, start, pause, resume, cut, mend, "
            + "slow or fast.",
            request => PostAsync(request.Context, request.Get<Recorder>().History)) { Parameters = [ApiParameter.Required("do")] },
        new("PUT", "/v1/up/writer", Right.Operate, "startWriter", "Starts the writer of 'actors up'.",
            request => StartWriterAsync(request.Context)) { Parameters = ["group", "keyspace"] },
        new("DELETE", "/v1/up/writer", Right.Operate, "stopWriter", "Stops the writer of 'actors up'.",
            request => StopWriterAsync(request.Context)),
    ];

    /// <summary>The nodes with their base URLs and data folders. Empty for a node that was started in another way.</summary>
    public IReadOnlyList<(string Name, string Http, string Folder)> Nodes =>
        Find() is var (run, _) ? [.. run.Nodes.Select(node => (node.Name, node.Http, node.Folder))] : [];

    public object Trial => faults?.Present ?? new Trial(IsCut: false, IsSlow: false);

    /// <summary>The processes and the writer. Null without <c>up</c>.</summary>
    public UpState? State() => Find() is var (run, file)
        ? new UpState([.. run.Nodes.Select(node => new UpNode(node.Name, StateOf(node), node.Http))], WriterProgress.Read(file))
        : null;

    public async Task PostAsync(HttpContext context, History history)
    {
        var query = new Query(context, "do");
        _ = query.Required("do", "what to do to the node, such as pause");
        var action = query.OneOf("do", "kill", "start", "pause", "resume", "cut", "mend", "slow", "fast");
        var (run, file) = Required(context);
        var name = (string)context.Request.RouteValues["node"]!;
        var node = run.Nodes.FirstOrDefault(node => node.Name == name) ?? throw new ProblemException(Problem.BadParameter("node", $"must be one of {string.Join(", ", run.Nodes.Select(node => node.Name))}"));
        if (node.Pid == 0 && action != "start")
            throw new ProblemException(new Problem(409, "refused", $"{name} is not running"));
        switch (action)
        {
            case "start": await File.WriteAllTextAsync(ClusterRun.StartRequest(file, name), ""); break;
            case "kill": RequireReached(Processes.Kill(node.Pid)); break;
            case "pause": RequireReached(Processes.Pause(node.Pid)); break;
            case "resume": RequireReached(Processes.Resume(node.Pid)); break;
            case "cut" or "mend" when name == self.Name.Value: faults!.Cut(action == "cut"); break;
            case "slow" or "fast" when name == self.Name.Value: faults!.Slow(action == "slow"); break;
            default: await ForwardAsync(node.Http, $"/v1/up/nodes/{name}?do={action}", context.Response); return;
        }

        if (EventOf(action, name) is { } text)
            history.Add(EventKinds.Trial, name, text);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Starts the built-in writer on a group or keyspace. <c>up</c> runs it, so it survives every node.</summary>
    public Task StartWriterAsync(HttpContext context)
    {
        var query = new Query(context, "group", "keyspace");
        var path = query.Bytes("keyspace").Length > 0 ? $"/v1/keyspaces/{Uri.EscapeDataString(query.Required("keyspace", ""))}" : $"/v1/groups/{Uri.EscapeDataString(query.Required("group", "the group to write to"))}";
        var (_, file) = Required(context);
        SharedFile.Write(WriterProgress.RequestFile(file), path);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    public Task StopWriterAsync(HttpContext context)
    {
        _ = new Query(context);
        SharedFile.Delete(WriterProgress.RequestFile(Required(context).File));
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    /// <summary>The cluster, as its <c>up</c> describes it. Null for a node that was started in another way.</summary>
    private (ClusterRun Run, string File)? Find() => faults is null ? null : ClusterRun.Find(ClusterRun.DefaultFolder, new Uri(self.Http));

    /// <summary>Passes the request to another node, and its answer back.</summary>
    /// <exception cref="ProblemException">The node did not answer.</exception>
    private async Task ForwardAsync(string node, string path, HttpResponse response)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        if (self.TlsFolder.Length > 0)
        {
            var trust = CertificateTrust.Load(self.TlsFolder);
            handler.SslOptions.CertificateChainPolicy = CertificateTrust.Offline();
            handler.SslOptions.AllowTlsResume = false;      // a resumed session shows no intermediate certificates
            handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
                trust.Refusal(certificate as X509Certificate2, chain?.ChainPolicy.ExtraStore ?? []) is null;
        }

        using var client = new HttpClient(handler) { Timeout = ForwardTimeout };
        if (self.Token.Length > 0)
            client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", self.Token);
        try
        {
            using var answer = await client.PostAsync(new Uri(node + path), content: null);
            response.StatusCode = (int)answer.StatusCode;
            response.ContentType = answer.Content.Headers.ContentType?.ToString();
            if (!answer.IsSuccessStatusCode)
                await answer.Content.CopyToAsync(response.Body);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            throw new ProblemException(new Problem(503, "unavailable", $"{node} does not answer") { RetryAfter = 1 });
        }
    }

    /// <summary>The cluster. Only pages of its own nodes may change it, because any other page on this machine could otherwise end processes.</summary>
    private (ClusterRun Run, string File) Required(HttpContext context)
    {
        if (Find() is not var (run, file))
            throw new ProblemException(new Problem(409, "refused", "this node was not started by 'actors up', so it cannot be tried out here"));
        if (context.Request.Headers.Origin.ToString() is { Length: > 0 } origin && !run.HasNodeAt(origin) && origin != $"{context.Request.Scheme}://{context.Request.Host}")
            throw new ProblemException(new Problem(403, "foreign-origin", "only the pages of the nodes themselves may do that") { Parameter = "Origin" });
        return (run, file);
    }

    /// <summary>Null for a start, which the node tells itself.</summary>
    private static string? EventOf(string action, string node) => action switch
    {
        "kill" => $"{node} was killed.",
        "pause" => $"{node} was paused.",
        "resume" => $"{node} was continued.",
        "cut" => $"{node} was cut off.",
        "mend" => $"{node} was reconnected.",
        "slow" => $"The disk of {node} was slowed.",
        "fast" => $"The disk of {node} is normal again.",
        _ => null,
    };

    private static void RequireReached(bool isReached)
    {
        if (!isReached)
            throw new ProblemException(new Problem(409, "refused", "the process has just ended"));
    }

    private static string StateOf(RunNode node) => node.Pid == 0 ? node.Ended : Processes.IsPaused(node.Pid) ? "paused" : "running";
}
