using System.Net;
using Actors.Edge.Control;
using Actors.Edge.Fetching;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Edge.Simulation;

/// <summary>The connections of a simulated node.</summary>
internal sealed class SimLinks(SimProcess process, SimEdges edges) : IEdgeLinks
{
    public long OriginBytes => 0;

    /// <summary>Does the work of the HTTP server for one request without a body.</summary>
    /// <exception cref="HttpRequestException">The edge has closed the connection.</exception>
    public static async Task<HttpResponseMessage> ServeAsync(HttpRequestMessage request, RequestDelegate serve)
    {
        var (context, body, connection, url) = (new DefaultHttpContext(), new MemoryStream(), new Connection(), request.RequestUri!);
        context.Features.Set<IHttpRequestLifetimeFeature>(connection);
        context.Features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Method = request.Method.Method,
            Protocol = HttpProtocol.Http11,
            Scheme = url.Scheme,
            Path = PathString.FromUriComponent(url.AbsolutePath).Value!,
            QueryString = url.Query,
            RawTarget = url.PathAndQuery,
        });
        (context.Request.Host, context.Response.Body) = (new HostString(url.Authority), body);
        foreach (var (name, values) in request.Headers.NonValidated)
            context.Request.Headers[name] = values.ToArray();
        await serve(context);
        if (connection.IsClosed)
            throw new HttpRequestException("the response ended early");
        var response = new HttpResponseMessage((HttpStatusCode)context.Response.StatusCode) { Content = new ByteArrayContent(body.ToArray()) };
        foreach (var (name, values) in context.Response.Headers)
            _ = response.Headers.TryAddWithoutValidation(name, values.ToArray()) || response.Content.Headers.TryAddWithoutValidation(name, values.ToArray());
        return response;
    }

    public Task<EdgeReport?> ReportAsync(EdgeAddress edge, long revision, TimeSpan timeout) =>
        AskAsync<EdgeReport>(edge, "report", () => edges[edge.Name].Edge!.ReportAsync(revision)!, timeout);

    public Task<News?> NewsAsync(EdgeAddress edge, long after, TimeSpan timeout) =>
        AskAsync(edge, "news", () => edges[edge.Name].Edge!.Follower.NewsForAsync(after, process.Context.Id.Value), timeout);

    public async Task<bool> ProbeAsync(EdgeAddress edge, NodeAddress address, TimeSpan timeout)
    {
        return await AskAsync(edge, "probe", AnswerAsync, timeout) is { IsSuccessStatusCode: true };

        async Task<HttpResponseMessage?> AnswerAsync()
        {
            var host = edges[edge.Name];
            await Task.Delay(edges.PublicDelays.GetValueOrDefault(edge.Name), host.Process.Time);
            return await ServeAsync(new(HttpMethod.Get, $"http://{address}{SiteServer.HealthPath}"), host.Edge!.ServeViewerAsync);
        }
    }

    public Task<bool> CanConnectAsync(NodeAddress address, TimeSpan timeout) => Task.FromResult(edges.CanConnect(process, address));

    public Task<HttpResponseMessage> SendAsync(EdgeAddress edge, Func<string, HttpRequestMessage> request, CancellationToken cancellation)
    {
        var sent = request($"http://{edge.Name}");
        if (edges.LosesNotices && sent.Headers.GetValues(PeerRequest.Header).First().Split(' ')[0] == nameof(Role.Deputy))
            return Task.FromException<HttpResponseMessage>(new HttpRequestException("the connection was reset"));
        return process.CallAsync(edge.Name, $"{sent.Method} {sent.RequestUri!.PathAndQuery}", AnswerAsync, cancellation);

        Task<HttpResponseMessage> AnswerAsync() => ServeAsync(sent, edges.OtherVersion ?? edges[edge.Name].Edge!.ServePeerAsync);
    }

    public Task<HttpResponseMessage> SendToOriginAsync(HttpRequestMessage request, Portion? portion, CancellationToken cancellation) => edges.Origin(process, request, portion, cancellation);

    private async Task<T?> AskAsync<T>(EdgeAddress edge, string what, Func<Task<T?>> answer, TimeSpan timeout) where T : class
    {
        using var limit = new CancellationTokenSource(timeout, process.Time);
        var call = await Task.WhenAny([process.CallAsync(edge.Name, what, answer, limit.Token)]);
        return call.IsCanceled || call.Exception?.InnerException is HttpRequestException ? null : await call;
    }

    private sealed class Connection : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }
        public bool IsClosed { get; private set; }
        public void Abort() => IsClosed = true;
    }
}
