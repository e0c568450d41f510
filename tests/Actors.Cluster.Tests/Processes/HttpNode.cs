using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Actors.Hosting;

namespace Actors.Cluster.Tests;

/// <summary>One answer of a node; status 0 when the connection broke before the answer came.</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="Body">The body as text.</param>
/// <param name="ETag">The entity tag with its quotes. Empty when there is none.</param>
/// <param name="RetryAfter">The pause in seconds. Null when there is none.</param>
/// <param name="Took">The time from sending the request to the end of the answer.</param>
internal sealed record Answer(int Status, string Body, string ETag, int? RetryAfter, TimeSpan Took)
{
    /// <summary>There is no answer, and no byte of the request was sent.</summary>
    public const int NotSent = -1;

    /// <summary>There is no answer, because the connection broke or the time-out expired.</summary>
    public const int Broken = 0;

    /// <summary>How old the answer may be.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>When the key expires, as the header says it.</summary>
    public string? Expires { get; init; }

    /// <summary>The wall clock of the node.</summary>
    public DateTimeOffset? Date { get; init; }

    /// <summary>The end of the problem document's type, such as <c>key-not-found</c>.</summary>
    public string Code => Member("type").Split(':')[^1];

    /// <summary>True when it is certain that a write took no effect.</summary>
    public bool NotApplied => Status == NotSent || Member("write") == "not-applied";

    public string Member(string name)
    {
        if (!Body.StartsWith('{'))
            return "";
        using var json = JsonDocument.Parse(Body);
        return json.RootElement.TryGetProperty(name, out var member) ? member.ToString() : "";
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Status} after {Took.TotalMilliseconds:f0} ms: {Body}");
}

/// <summary>The HTTP API of a node, from the same machine. If the node has a network namespace, the client uses it too.</summary>
internal sealed class HttpNode : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly string? _token;
    private readonly HttpClient _http;

    public HttpNode(string url, string? networkNamespace, string? certs = null)
    {
        Url = url;
        var handler = new SocketsHttpHandler { UseProxy = false };
        _token = certs is null ? null : NodeIdentity.ReadToken(certs);
        if (certs is not null && Path.Combine(certs, "authorities.pem") is var authorities && File.Exists(authorities))
        {
            X509ChainPolicy policy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            policy.CustomTrustStore.ImportFromPemFile(authorities);
            handler.SslOptions.CertificateChainPolicy = policy;
        }
        else if (certs is not null)
        {
            var trusted = PinnedCertificates.Load(Path.Combine(certs, NodeIdentity.TrustedFile));
            handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => trusted.Refusal(certificate) is null;
        }

        if (networkNamespace is not null)
        {
            handler.ConnectCallback = async (context, cancellation) =>
            {
                var socket = NetworkNamespace.SocketIn(networkNamespace);
                await socket.ConnectAsync(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            };
        }

        _http = new HttpClient(handler) { Timeout = Patience };
    }

    public string Url { get; set; }

    /// <summary>The path of the keys that this client reads and writes.</summary>
    public string Keys { get; set; } = "/v1/groups/default/keys";

    public Task<Answer> GetAsync(string key, string query = "") => SendAsync(HttpMethod.Get, $"{Keys}/{key}{query}");

    public Task<Answer> PutAsync(string key, string value, params (string Name, string Value)[] headers) => SendAsync(HttpMethod.Put, $"{Keys}/{key}", value, headers);

    public Task<Answer> DeleteAsync(string key) => SendAsync(HttpMethod.Delete, $"{Keys}/{key}");

    public Task<Answer> CasAsync(string key, string expected, string value) =>
        SendAsync(HttpMethod.Post, $"{Keys}/{key}?op=cas", JsonSerializer.Serialize(new { expected, value }));

    public Task<Answer> IncrAsync(string key, long by, params (string Name, string Value)[] headers) =>
        SendAsync(HttpMethod.Post, string.Create(CultureInfo.InvariantCulture, $"{Keys}/{key}?op=incr&by={by}"), "", headers);

    /// <summary>All entries whose keys begin with <paramref name="prefix"/>, page by page.</summary>
    public async Task<Dictionary<string, string>> ScanAsync(string prefix)
    {
        var all = new Dictionary<string, string>();
        for (var page = $"{Keys}?prefix={prefix}&limit=1000"; page.Length > 0;)
        {
            var path = page;
            // A busy machine may hold an election at any time.
            var answer = await RealCluster.UntilAsync($"a page of {Url}", async () => await SendAsync(HttpMethod.Get, path) is { Status: not 503 } done ? done : null);
            Assert.True(answer.Status == 200, $"{page}: {answer}");
            using var json = JsonDocument.Parse(answer.Body);
            foreach (var entry in json.RootElement.GetProperty("entries").EnumerateArray())
                all.Add(entry.GetProperty("key").GetString()!, entry.GetProperty("value").GetString()!);
            page = json.RootElement.GetProperty("next").GetString() ?? "";
        }

        return all;
    }

    /// <summary>What <c>GET /v1/status</c> says; null when the node does not answer.</summary>
    public async Task<ClusterStatus?> StatusAsync()
    {
        var answer = await SendAsync(HttpMethod.Get, "/v1/status");
        return answer.Status == 200 ? JsonSerializer.Deserialize<ClusterStatus>(answer.Body, JsonSerializerOptions.Web) : null;
    }

    /// <summary>Waits until the node is ready.</summary>
    public Task ReadyAsync() => RealCluster.UntilAsync(
        $"{Url} is ready", async () => await SendAsync(HttpMethod.Get, "/healthz/ready") is { Status: 200 } answer ? answer : null);

    /// <summary>Opens an event stream of a node without a token.</summary>
    public Task<Stream> OpenAsync(string path) => _http.GetStreamAsync(new Uri(Url + path));

    public async Task<Answer> SendAsync(HttpMethod method, string path, string? body = null, params (string Name, string Value)[] headers)
    {
        // The request always has a body, even an empty one, and its own connection. Otherwise HttpClient repeats it by itself when the node crashes after
        // receiving it, and then reports that it could not connect, although the first copy may take effect.
        using var request = new HttpRequestMessage(method, Url + path) { Content = new ByteArrayContent(body is null ? [] : Encoding.UTF8.GetBytes(body)) };
        request.Headers.ConnectionClose = true;
        if (_token is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _token);
        foreach (var (name, value) in headers)
        {
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content.Headers.TryAddWithoutValidation(name, value);
        }

        var sent = Stopwatch.GetTimestamp();
        try
        {
            using var response = await _http.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();
            return new Answer((int)response.StatusCode, text, response.Headers.ETag?.Tag ?? "", (int?)response.Headers.RetryAfter?.Delta?.TotalSeconds, Stopwatch.GetElapsedTime(sent))
            {
                Date = response.Headers.Date,
                Expires = response.Headers.TryGetValues("Actors-Expires", out var expires) ? expires.Single() : null,
                Age = response.Headers.TryGetValues("Actors-Age-Ms", out var age) ? TimeSpan.FromMilliseconds(long.Parse(age.Single(), CultureInfo.InvariantCulture)) : default,
            };
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException or IOException)
        {
            var status = e is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } ? Answer.NotSent : Answer.Broken;
            return new Answer(status, e.Message, "", null, Stopwatch.GetElapsedTime(sent));
        }
    }

    public void Dispose() => _http.Dispose();
}
