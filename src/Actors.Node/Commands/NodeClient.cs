using System.Net;
using System.Net.Sockets;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>Sends requests to the first of several nodes that answers.</summary>
/// <remarks>
/// A request goes to the next node when a node cannot be reached or did not apply the request (429, 503). When a connection breaks after the request
/// was sent, the client repeats it only if it cannot be applied twice: a read, or a write with an idempotency token. A later node's
/// "not applied" then says nothing about the first attempt. So the result is unknown, unless a node gives a final answer.
/// </remarks>
internal sealed class NodeClient : IDisposable
{
    private readonly IReadOnlyList<Uri> _nodes;
    private readonly TimeSpan _timeout;
    private readonly ClientIdentity _identity;
    private readonly HttpClient _http;
    private volatile int _preferred;    // index of the node that answered last

    /// <param name="nodes">Base URLs, at least one.</param>
    /// <param name="timeout">The time limit of each attempt.</param>
    /// <param name="identity">The trusted certificates and the token.</param>
    public NodeClient(IReadOnlyList<Uri> nodes, TimeSpan timeout, ClientIdentity identity)
    {
        _nodes = nodes;
        _timeout = timeout;
        _identity = identity;
        _http = new HttpClient(identity.Handler()) { Timeout = Timeout.InfiniteTimeSpan };
    }

    /// <summary>A client with the same settings for one node only.</summary>
    public NodeClient At(Uri node) => new([node], _timeout, _identity);

    /// <summary>A client with the same nodes and another time limit.</summary>
    public NodeClient With(TimeSpan timeout) => new(_nodes, timeout, _identity);

    /// <summary>True when a request may be sent more than once, so that writes need a token.</summary>
    public bool MayRepeat => _nodes.Count > 1;

    /// <summary>The base URLs of all nodes that this client may ask.</summary>
    public IReadOnlyList<Uri> Nodes => _nodes;

    /// <inheritdoc cref="ClientIdentity.Refusal"/>
    public string? CertificateRefusal => _identity.Refusal;

    /// <summary>The node that answered last.</summary>
    public Uri Preferred => _nodes[_preferred];

    /// <summary>Sends the request that <paramref name="request"/> creates for a path such as <c>/v1/status</c>.</summary>
    /// <exception cref="CommandException">No node answered, or it is not known whether the request was applied.</exception>
    public async Task<Answer> SendAsync(string path, Func<Uri, HttpRequestMessage> request)
    {
        using var response = await OpenAsync(path, request, HttpCompletionOption.ResponseContentRead);
        return await Answer.OfAsync(response);
    }

    /// <summary>Sends a request that must succeed.</summary>
    /// <param name="content">Makes the body for each attempt.</param>
    /// <exception cref="CommandException">No node answered, or the answer is an error.</exception>
    public async Task<Answer> RequireAsync(HttpMethod method, string path, Func<HttpContent>? content = null)
    {
        var answer = await SendAsync(path, target => new HttpRequestMessage(method, target) { Content = content?.Invoke() });
        return answer.IsOk ? answer : throw answer.ToException();
    }

    /// <summary>The status of one group, or of all when it is null.</summary>
    public async Task<StatusDocument> StatusAsync(string? group = null) => (await RequireAsync(HttpMethod.Get, group is null ? "/v1/status" : $"/v1/status?group={group}")).As<StatusDocument>();

    /// <summary>As <see cref="SendAsync"/>, but returns as soon as the headers have come. The caller reads the body and disposes the answer.</summary>
    public async Task<HttpResponseMessage> OpenAsync(string path, Func<Uri, HttpRequestMessage> request, HttpCompletionOption completion = HttpCompletionOption.ResponseHeadersRead)
    {
        var first = _preferred;
        HttpResponseMessage? refusal = null;    // the answer of a node that did not apply the request
        string? open = null;                    // set when an earlier attempt may have been applied
        var reason = "";
        for (var i = 0; i < _nodes.Count; i++)
        {
            var node = (first + i) % _nodes.Count;
            using var message = request(Target(_nodes[node], path));
            if (message.Method != HttpMethod.Get)
                message.Content ??= new ByteArrayContent([]);      // without content, HttpClient itself would send the request again when the connection breaks
            _identity.Sign(message);
            try
            {
                using var limit = new CancellationTokenSource(_timeout);
                var response = await _http.SendAsync(message, completion, limit.Token);
                if (response.StatusCode is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests))
                {
                    refusal?.Dispose();
                    _preferred = node;
                    return response;
                }

                refusal?.Dispose();
                refusal = response;
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException)
            {
                var isTls = e is HttpRequestException && !WasNotSent(e) && _nodes[node].Scheme == Uri.UriSchemeHttp && await TlsProbe.SpeaksTlsAsync(_nodes[node]);
                reason = isTls ? $"the node uses TLS: write https://{_nodes[node].Authority}{_nodes[node].AbsolutePath.TrimEnd('/')}"
                    : Describe(e);
                if (message.Method == HttpMethod.Get || isTls || WasNotSent(e))
                    continue;
                open = $"{_nodes[node].OriginalString}: {reason} (unknown whether it was applied)";
                if (!message.Headers.Contains("Idempotency-Key"))
                    break;
            }
        }

        if (open is not null)
            throw new CommandException(ExitCode.Unavailable, open);
        return refusal ?? throw new CommandException(ExitCode.Unavailable, $"no node answers at {string.Join(" or ", _nodes.Select(n => n.OriginalString))}: {reason}");
    }

    /// <summary>Waits for the next part of a long answer. A node that hangs, or a machine that is gone, does not close its connections.</summary>
    /// <exception cref="IOException">The node has fallen silent.</exception>
    public async Task<T> NextAsync<T>(ValueTask<T> read)
    {
        var limit = EventStream.Heartbeat + _timeout;
        try
        {
            return await read.AsTask().WaitAsync(limit);
        }
        catch (TimeoutException)
        {
            throw new IOException($"the node has sent nothing for {limit.TotalSeconds:0.###} s");
        }
    }

    /// <summary>The next request asks this one of the <see cref="Nodes"/> first.</summary>
    public void Prefer(Uri node) => _preferred = _nodes.ToList().IndexOf(node);

    /// <summary>The next request asks <see cref="Preferred"/> last.</summary>
    public void PreferNext() => _preferred = (_preferred + 1) % _nodes.Count;

    public void Dispose() => _http.Dispose();

    private static bool WasNotSent(Exception e) => e is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError };

    private string Describe(Exception e) => e switch
    {
        OperationCanceledException => $"no answer within {_timeout.TotalSeconds:0.###} s",
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } => _identity.Refusal is { } refusal ? $"its certificate is refused: {refusal}" : "the server does not use TLS",
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError, InnerException: SocketException inner } => $"{inner.Message.ToLowerInvariant()}; is the cluster up? 'actors up' starts one",
        { InnerException: SocketException inner } => inner.Message.ToLowerInvariant(),
        _ => "the connection broke",
    };

    // A key may be '..' or contain an encoded slash, so the path must be sent unchanged.
    private static Uri Target(Uri node, string path) =>
        new(node.OriginalString.TrimEnd('/') + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
}
