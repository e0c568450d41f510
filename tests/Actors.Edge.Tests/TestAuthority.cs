using System.Buffers.Text;
using System.Net;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Edge.Control;

namespace Actors.Edge.Tests;

/// <summary>An ACME server without sockets. It checks signatures, nonces and answers, and refuses every third nonce.</summary>
internal sealed class TestAuthority(Func<DateTimeOffset> now) : HttpMessageHandler
{
    public const string Url = "https://authority.test";

    private readonly HashSet<string> _nonces = [];
    private int _given;
    private int _serial = 0x80;     // its encoding needs a leading zero

    public List<Order> Orders { get; } = [];

    /// <summary>Their public keys.</summary>
    public List<string> Accounts { get; } = [];

    public TimeSpan Lifetime { get; set; } = TimeSpan.FromDays(90);

    /// <summary>The challenge stays pending for this time, and a second request for it gets 409.</summary>
    public TimeSpan ValidationTime { get; set; }

    /// <summary>Returns the renewal window of an order's certificate. Null for an authority without ARI.</summary>
    public Func<Order, (DateTimeOffset Start, DateTimeOffset End)>? Window { get; set; }

    /// <summary>The <c>Retry-After</c> of a window.</summary>
    public TimeSpan? WindowPause { get; set; }

    /// <summary>When a window was asked for.</summary>
    public List<DateTimeOffset> WindowRequests { get; } = [];

    /// <summary>Returns the answer of each server to a URL.</summary>
    public Func<string, IEnumerable<string>> Fetch { get; set; } = _ => [];

    /// <summary>Gets the kind of a request that was processed, and may replace its answer.</summary>
    public Func<string, Task<HttpResponseMessage>?> Disturb { get; set; } = _ => null;

    public static HttpResponseMessage Problem(int status, string kind) =>
        Answer(new { type = $"urn:ietf:params:acme:error:{kind}", detail = "two\nlines" }, status: status);

    /// <param name="key">Null for a key that the client does not have.</param>
    public string Issue(string host, PublicKey? key = null)
    {
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new X500DistinguishedName($"CN={host}"), key ?? new PublicKey(own), HashAlgorithmName.SHA256);
        var signer = X509SignatureGenerator.CreateForECDsa(own);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([0xfb, 0xff]));
        var serial = new BigInteger(++_serial).ToByteArray(isBigEndian: true);
        return request.Create(new X500DistinguishedName("CN=test"), signer, now(), now() + Lifetime, serial).ExportCertificatePem();
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var path = request.RequestUri!.AbsolutePath.Split('/');
        var response = request.Content is null
            ? Get(path)
            : Post(path, JsonNode.Parse(await request.Content.ReadAsStringAsync(cancellationToken))!);
        if (response.IsSuccessStatusCode && Disturb(path[1]) is { } other)
            response = await other.WaitAsync(cancellationToken);
        response.Headers.Add("Replay-Nonce", $"{++_given}");
        if (_given % 3 != 0)
            _nonces.Add($"{_given}");
        return response;
    }

    private static HttpResponseMessage Answer(object body, string location = "", int status = 200) =>
        new((HttpStatusCode)status) { Content = new ByteArrayContent(Json.Write(body)), Headers = { Location = new($"{Url}/{location}") } };

    private static byte[] Decode(JsonNode? text) => Base64Url.DecodeFromChars((string)text!);

    private static int NumberIn(string url) => int.Parse(url.Split('/')[^1], provider: null);

    private HttpResponseMessage Get(string[] path)
    {
        if (path[1] != "window")
        {
            var renewalInfo = Window is null ? null : $"{Url}/window";
            return Answer(new { newNonce = $"{Url}/nonce", newAccount = $"{Url}/account", newOrder = $"{Url}/new", renewalInfo });
        }

        WindowRequests.Add(now());
        var (start, end) = Window!(Orders.Single(order => order.CertificateId == path[2]));
        var answer = Answer(new { suggestedWindow = new { start, end }, explanationURL = $"{Url}/why" });
        answer.Headers.RetryAfter = WindowPause is { } pause ? new(pause) : null;
        return answer;
    }

    private HttpResponseMessage Post(string[] path, JsonNode signed)
    {
        var header = JsonNode.Parse(Decode(signed["protected"]))!;
        if (!_nonces.Remove((string)header["nonce"]!))
            return Problem(400, "badNonce");
        var account = path[1] == "account" ? header["jwk"]!.ToJsonString() : Accounts[NumberIn((string)header["kid"]!)];
        var point = new ECPoint { X = Decode(JsonNode.Parse(account)!["x"]), Y = Decode(JsonNode.Parse(account)!["y"]) };
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, Q = point });
        var content = Encoding.ASCII.GetBytes($"{signed["protected"]}.{signed["payload"]}");
        Assert.True(key.VerifyData(content, Decode(signed["signature"]), HashAlgorithmName.SHA256));
        var payload = Decode(signed["payload"]) is [_, ..] json ? JsonNode.Parse(json) : null;
        switch (path[1])
        {
            case "account":
                if (!Accounts.Contains(account))
                    Accounts.Add(account);
                return Answer(new { }, $"account/{Accounts.IndexOf(account)}");
            case "new":
                var (host, replaces) = ((string)payload!["identifiers"]![0]!["value"]!, (string?)payload["replaces"]);
                if (replaces is not null)
                {
                    Assert.NotNull(Window);
                    Assert.Single(Orders, order => (order.CertificateId, order.Host, order.Account) == (replaces, host, account));
                    if (Orders.Exists(order => order.Replaces == replaces && order.Status != "invalid"))
                        return Problem(409, "alreadyReplaced");
                }

                Orders.Add(new Order(host, account, now(), replaces));
                return Answer(new { }, $"order/{Orders.Count - 1}");
            default:
                Assert.Equal(Orders[NumberIn(path[2])].Account, account);
                return Continue(path[1], NumberIn(path[2]), payload);
        }
    }

    private HttpResponseMessage Continue(string kind, int n, JsonNode? payload)
    {
        var order = Orders[n];
        if (order is { Status: "pending", Result: { } result } && result.At <= now())
            order.Status = result.Status;
        switch (kind)
        {
            case "authorization":
                var status = order.Status is "pending" or "invalid" ? order.Status : "valid";
                var error = status == "invalid" ? new { type = "unauthorized", detail = "wrong answer" } : null;
                var challenge = new { type = "http-01", url = $"{Url}/challenge/{n}", status, token = $"t{n}", error };
                return Answer(new { status, challenges = new[] { challenge with { type = "dns-01", token = "other" }, challenge } });
            case "challenge":
                Assert.Equal("pending", order.Status);
                if (++order.Posts > 1)
                    return Problem(409, "conflict");
                var expected = $"t{n}.{Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(order.Account)))}";
                var answers = Fetch($"http://{order.Host}/.well-known/acme-challenge/t{n}");
                order.Result = (answers.Distinct().SequenceEqual([expected]) ? "ready" : "invalid", now() + ValidationTime);
                break;
            case "finalize":
                Assert.Equal("ready", order.Status);
                var request = CertificateRequest.LoadSigningRequest(Decode(payload!["csr"]), HashAlgorithmName.SHA256);
                (order.Status, order.Pem) = ("valid", Issue(order.Host, request.PublicKey));
                order.CertificateId = $"-_8.{Base64Url.EncodeToString(new BigInteger(_serial).ToByteArray(isBigEndian: true))}";
                break;
            case "certificate":
                return new HttpResponseMessage { Content = new StringContent(order.Pem!) };
        }

        string[] authorizations = [$"{Url}/authorization/{n}"];
        return Answer(new { order.Status, authorizations, finalize = $"{Url}/finalize/{n}", certificate = $"{Url}/certificate/{n}" });
    }

    internal sealed record Order(string Host, string Account, DateTimeOffset At, string? Replaces)
    {
        public string Status { get; set; } = "pending";
        public string? Pem { get; set; }
        public string? CertificateId { get; set; }

        /// <summary>Of its challenge.</summary>
        public int Posts { get; set; }

        /// <summary>Of the validation.</summary>
        public (string Status, DateTimeOffset At)? Result { get; set; }
    }
}
