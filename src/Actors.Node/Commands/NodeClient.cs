using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Actors.Node.Http;

namespace Actors.Node.Commands;

/// <summary>A complete answer of a node.</summary>
internal sealed record Answer(HttpStatusCode Status, HttpResponseHeaders Headers, byte[] Body)
{
    private const string NotOfANode = "the answer does not come from an actors node: check --at";
    private static readonly JsonSerializerOptions Documents = new(JsonSerializerDefaults.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    public bool IsOk => (int)Status is >= 200 and < 300;

    /// <summary>The last part of the problem document's type, such as <c>key-not-found</c>; empty on success, or when another server answered.</summary>
    public string Code => Member("type").Split(':')[^1];

    /// <summary>The revision of the key, from the entity tag.</summary>
    public string Revision => Headers.ETag?.Tag.Trim('"') ?? "";

    /// <summary>How long the node asks the client to wait before the next attempt. Zero when it does not.</summary>
    public TimeSpan RetryAfter => Headers.RetryAfter switch
    {
        { Delta: { } time } => time,
        { Date: { } date } when date > DateTimeOffset.UtcNow => date - DateTimeOffset.UtcNow,
        _ => TimeSpan.Zero,
    };

    /// <summary>The body as text.</summary>
    public string Text => Encoding.UTF8.GetString(Body);

    /// <summary>The JSON document in the body.</summary>
    /// <exception cref="CommandException">The body has another form, so no node answered.</exception>
    public T As<T>() where T : class => Read(() => JsonSerializer.Deserialize<T>(Body, Documents)!);

    /// <summary>Reads JSON with <paramref name="read"/>, and reports a wrong form.</summary>
    /// <exception cref="CommandException">The JSON has another form, so no node answered.</exception>
    public static T Read<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new CommandException(ExitCode.Unavailable, NotOfANode);
        }
    }

    /// <summary>The text of a member of the JSON object in the body; empty when it does not exist.</summary>
    public string Member(string name)
    {
        try
        {
            using var json = JsonDocument.Parse(Body);
            return json.RootElement.ValueKind is JsonValueKind.Object && json.RootElement.TryGetProperty(name, out var member) ? member.ToString() : "";
        }
        catch (JsonException)
        {
            return "";
        }
    }

    /// <summary>The exception that ends a command after this answer.</summary>
    public CommandException ToException()
    {
        var exitCode = (int)Status switch
        {
            409 or 410 or 412 => ExitCode.Negative,
            404 when Code == "key-not-found" => ExitCode.Negative,
            >= 400 and < 500 and not 429 => ExitCode.Usage,
            _ => ExitCode.Unavailable,
        };
        var detail = Member("detail") is { Length: > 0 } text ? text : IsOk ? NotOfANode : $"the answer was {(int)Status}";
        var present = Member("presentValue") is { Length: > 0 } value ? $"; its value is '{Entry.Escape(value)}'" : "";
        return new CommandException(exitCode, detail + present + Member("write") switch
        {
            "not-applied" when exitCode is ExitCode.Unavailable => " (not applied)",
            "unknown" => " (unknown whether it was applied)",
            _ => "",
        });
    }
}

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

    /// <summary>True when a request may be sent more than once, so that writes need a token.</summary>
    public bool MayRepeat => _nodes.Count > 1;

    /// <summary>The base URLs of all nodes that this client may ask.</summary>
    public IReadOnlyList<Uri> Nodes => _nodes;

    /// <summary>The node that answered last.</summary>
    public Uri Preferred => _nodes[_preferred];

    /// <summary>Sends the request that <paramref name="request"/> creates for a path such as <c>/v1/status</c>.</summary>
    /// <exception cref="CommandException">No node answered, or it is not known whether the request was applied.</exception>
    public async Task<Answer> SendAsync(string path, Func<Uri, HttpRequestMessage> request)
    {
        using var response = await OpenAsync(path, request, HttpCompletionOption.ResponseContentRead);
        return new Answer(response.StatusCode, response.Headers, await response.Content.ReadAsByteArrayAsync());
    }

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
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
            {
                var isTls = e is HttpRequestException && !WasNotSent(e) && _nodes[node].Scheme == Uri.UriSchemeHttp && await TlsProbe.SpeaksTlsAsync(_nodes[node]);
                reason = isTls ? $"the node uses TLS: write https://{_nodes[node].Authority}" : Describe(e);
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
