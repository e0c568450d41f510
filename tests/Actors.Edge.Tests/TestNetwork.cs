using System.Net;
using Actors.Edge.Control;
using Actors.Edge.Fetching;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Edge.Simulation;
using Actors.Hosting;
using Actors.Swarms;
using Actors.TestKit;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Tests;

/// <summary>A request that has reached an origin.</summary>
internal sealed record Asked(string Edge, HttpRequestMessage Request)
{
    public string Origin => Request.RequestUri!.Host;
    public string Target => Request.RequestUri!.PathAndQuery;

    public string? Header(string name) => Request.Headers.NonValidated.TryGetValues(name, out var values) ? values.ToString() : null;
}

/// <summary>A network in virtual time: the control node c1, the edges e1 to e3 in eu, and e4 and e5 in us. Its distribution has the host site.test.</summary>
internal sealed class TestNetwork : IDisposable
{
    public const string Host = "site.test";

    public static readonly string[] Edges = ["e1", "e2", "e3", "e4", "e5"];

    public static readonly NetworkSettings Settings = SimEdges.In("eu", "eu", "eu", "us", "us") with { Networks = new([new("198.51.100.0/24", "us")]) };

    private readonly SimEdges _edges;

    public TestNetwork(
        string settings = "", Func<NetworkSettings, NetworkSettings>? settingsAt = null, NetworkSettings? layout = null, int members = 1)
    {
        _edges = new SimEdges(Simulation, layout ?? Settings, AnswerAsync) { SettingsAt = settingsAt ?? (same => same) };
        _edges.Start(members, () => new ControlMachine());
        Wait(layout is { IsOpen: true } ? 6 : 3);
        Change(control => control.CreateAsync(SettingsDocument.Parse($"hosts = [{Host}], origin = \"http://first\"\n{settings}")));
    }

    public TestKit.Simulation Simulation { get; } = new(seed: 1, new SimGroupOptions().Apply());

    public List<Asked> Asked { get; } = [];

    /// <summary>The content of every object.</summary>
    public string Content { get; set; } = "old";

    /// <summary>Changes the answer of an origin, or throws for an origin that is down.</summary>
    public Action<Asked, HttpResponseMessage> Origin { get; set; } = (_, _) => { };

    public Func<Asked, int> LatencyMs { get; set; } = _ => 20;

    public IPAddress? Viewer { get; set; } = IPAddress.Parse("192.0.2.1");

    /// <summary>A viewer leaves after this time without an answer.</summary>
    public TimeSpan? Patience { get; set; }

    public RequestDelegate? OtherVersion { get => _edges.OtherVersion; set => _edges.OtherVersion = value; }

    /// <inheritdoc cref="SimEdges.CanConnect"/>
    public Func<SimProcess, NodeAddress, bool> CanConnect { get => _edges.CanConnect; set => _edges.CanConnect = value; }

    /// <inheritdoc cref="SimEdges.LosesNotices"/>
    public bool LosesNotices { get => _edges.LosesNotices; set => _edges.LosesNotices = value; }

    /// <inheritdoc cref="SimEdges.PublicDelays"/>
    public Dictionary<string, TimeSpan> PublicDelays => _edges.PublicDelays;

    public DistributionRecord Distribution => Run("c1", host => host.Node.Control.FindAsync(Host)).Distribution!;

    public SimHost this[string node] => _edges[node];

    public EdgeStatus StatusOf(string edge) => NetworkStatus.Of(_edges["c1"].Node).Edges.Single(each => each.Name == edge);

    public void AddEdge(string name, string region) => _edges.AddEdge(SimEdges.AddressOf(name, region));

    public void AddControl(string name) => _edges.AddControl(name);

    public SimNode Node(string name) => Simulation.Node(new(name));

    public void Wait(double seconds) => Simulation.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Cuts a node off from some others, by default from all.</summary>
    public void Cut(string node, params string[] others)
    {
        foreach (var other in others.Length > 0 ? others : Edges.Append("c1").Except([node]))
        {
            Simulation.Network.SetFaults(new(node), new(other), new LinkFaults { Loss = 1 });
            Simulation.Network.SetFaults(new(other), new(node), new LinkFaults { Loss = 1 });
        }
    }

    public Confirmation Change(Func<ControlClient, Task<Change>> change) => Run("c1", async host => await host.Node.ConfirmAsync(await change(host.Node.Control)));

    public Confirmation Invalidate(params string[] targets) => Change(control => control.InvalidateAsync(Host, targets));

    public Confirmation Set(string settings, bool inStages = false) =>
        Change(control => control.SetAsync(Host, old => SettingsDocument.Change(old, SettingsDocument.Parse(settings), null), inStages ? _edges["c1"].Node.FirstEdges() : []));

    /// <summary>The content, or the status of another answer.</summary>
    public string Get(string edge, string target = "/a", params string[] headers) => TextOf(Send(edge, "GET", target, headers));

    /// <summary>The same for a request at each of the edges, all at once.</summary>
    public string[] GetAtOnce(IEnumerable<string> edges, string target) => [.. edges.Select(edge => Begin(edge, host => SendAsync(host, "GET", target, []))).ToList().Select(End).Select(TextOf)];

    public HttpResponseMessage Send(string edge, string method, string target, params string[] headers) => Run(edge, host => SendAsync(host, method, target, headers));

    public HttpResponseMessage[] SendAtOnce(string target, IEnumerable<(string Edge, string[] Headers)> requests) =>
        [.. requests.Select(each => Begin(each.Edge, host => SendAsync(host, "GET", target, each.Headers))).ToList().Select(End)];

    /// <summary>Requests an object so often that each edge has a copy.</summary>
    public void Warm(string target = "/a")
    {
        foreach (var edge in _edges["c1"].Node.Edges.All.Select(each => each.Name))
            Assert.Contains(Enumerable.Range(0, 200), _ => Send(edge, "GET", target).Headers.GetValues("Cache-Status").Last().Contains("hit", StringComparison.Ordinal));
        Asked.Clear();
    }

    public T Run<T>(string node, Func<SimHost, Task<T>> work) => End(Begin(node, work));

    public void Dispose()
    {
        Simulation.Dispose();
        _edges.Dispose();
    }

    private static string TextOf(HttpResponseMessage response) => response.IsSuccessStatusCode ? new StreamReader(response.Content.ReadAsStream()).ReadToEnd() : $"{(int)response.StatusCode}";

    private Func<Task<T>?> Begin<T>(string node, Func<SimHost, Task<T>> work)
    {
        Task<T>? task = null;
        _edges[node].Process.Post(_ => task = work(_edges[node]), null);
        return () => task;
    }

    private T End<T>(Func<Task<T>?> task)
    {
        for (var end = Simulation.Now + TimeSpan.FromMinutes(1); task()?.IsCompleted != true; Wait(0.001))
            Assert.True(Simulation.Now < end, "the task does not end");
        return task()!.GetAwaiter().GetResult();
    }

    private Task<HttpResponseMessage> SendAsync(SimHost host, string method, string target, string[] headers)
    {
        var request = new HttpRequestMessage(new HttpMethod(method), target[0] == '/' ? $"http://{Host}{target}" : target);
        var ofContent = new Dictionary<string, string>();
        foreach (var header in headers.Select(line => line.Split(": ")))
        {
            if (!request.Headers.TryAddWithoutValidation(header[0], header[1]))
                ofContent[header[0]] = header[1];
        }

        return SimLinks.ServeAsync(request, context =>
        {
            foreach (var (name, value) in ofContent)
                context.Request.Headers[name] = value;
            context.Connection.RemoteIpAddress = Viewer;
            if (Patience is { } patience)
                context.RequestAborted = new CancellationTokenSource(patience, host.Process.Time).Token;
            return host.Edge!.ServeViewerAsync(context);
        });
    }

    /// <summary>Each answer costs 1 MB of a budget.</summary>
    /// <remarks>A real edge pays while it connects, and .NET reports each failure of that as a connection error.</remarks>
    private static async Task ConnectAsync(Portion portion)
    {
        try
        {
            await portion.TakeAsync(1_000_000);
        }
        catch (BudgetSpentException e)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, e.Message, e);
        }
    }

    private async Task<HttpResponseMessage> AnswerAsync(SimProcess from, HttpRequestMessage request, Portion? portion, CancellationToken cancellation)
    {
        if (portion is not null)
            await ConnectAsync(portion);
        portion?.Received(1_000_000);
        var asked = new Asked(from.Context.Id.Value, request);
        Asked.Add(asked);
        var response = asked.Header("If-None-Match") == $"\"{Content}\"" ? new HttpResponseMessage(HttpStatusCode.NotModified) : new HttpResponseMessage { Content = new StringContent(Content) };
        response.Headers.Add("ETag", $"\"{Content}\"");
        Origin(asked, response);
        await Task.Delay(TimeSpan.FromMilliseconds(LatencyMs(asked)), from.Time, cancellation);
        return response;
    }
}
