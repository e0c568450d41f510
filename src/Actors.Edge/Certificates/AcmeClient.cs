using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Edge.Control;

namespace Actors.Edge.Certificates;

/// <summary>The requests of RFC 8555 and 9773 for one account, one at a time. Each failure is an <see cref="AcmeException"/>.</summary>
internal sealed class AcmeClient(AcmeSettings settings, SealedKey accountKey, HttpMessageInvoker http, TimeProvider time)
{
    private const int MaxAnswerBytes = 32_000;
    private const int MaxUrlLength = 2_000;
    private const int MaxBadNonces = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DirectoryLifetime = TimeSpan.FromHours(1);

    private AcmeDirectory? _directory;
    private DateTimeOffset _directoryUntil;
    private string? _account;
    private string? _nonce;

    /// <summary>The pause that the latest answer asks for.</summary>
    public TimeSpan RetryAfter { get; private set; }

    /// <param name="replaces">The <see cref="IssuedCertificate.RenewalId"/> of the host's certificate from this account, if any.</param>
    /// <returns>The URL of the new order.</returns>
    public async Task<string> OrderAsync(string host, string? replaces, CancellationToken stop)
    {
        // Months may have passed since the last order.
        (_directory, _account, _nonce) = (null, null, null);
        var directory = await DirectoryAsync(stop);
        var identifiers = new[] { new { type = "dns", value = host } };
        if (replaces is not null && directory.RenewalInfo is not null)
        {
            try
            {
                return await PlaceAsync(new { identifiers, replaces });
            }
            catch (AcmeException e) when (e is { Status: >= 400, IsPassing: false })
            {
                // An interrupted order may have claimed the certificate, or the authority has forgotten it. A plain order still works.
            }
        }

        return await PlaceAsync(new { identifiers });

        async Task<string> PlaceAsync(object order) => UrlOf((await PostAsync(directory.NewOrder, order, stop)).Location).OriginalString;
    }

    /// <param name="id">See <see cref="IssuedCertificate.RenewalId"/>.</param>
    /// <returns>Null if the authority has no ARI.</returns>
    public async Task<AcmeRenewalInfo?> RenewalInfoAsync(string id, CancellationToken stop)
    {
        if ((await DirectoryAsync(stop)).RenewalInfo is not { } url)
            return null;
        var info = Parse<AcmeRenewalInfo>(Accepted(await SendAsync(HttpMethod.Get, UrlOf($"{url.TrimEnd('/')}/{id}"), null, stop)));
        return info.SuggestedWindow.Start < info.SuggestedWindow.End ? info : throw new AcmeException("the authority sent an empty window");
    }

    public async Task<T> ReadAsync<T>(string? url, CancellationToken stop) => Parse<T>(await PostAsync(url, null, stop));

    /// <summary>The content that a server must send for a challenge.</summary>
    public string AnswerTo(AcmeChallenge challenge)
    {
        if (challenge.Token.Length is 0 or > 256 || !challenge.Token.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '_'))
            throw new AcmeException("the authority sent a token that is not in base64url");
        using var key = OpenKey();
        return $"{challenge.Token}.{Encode(SHA256.HashData(Json.Write(PublicPartOf(key))))}";
    }

    public async Task ValidateAsync(AcmeChallenge challenge, CancellationToken stop)
    {
        try
        {
            await PostAsync(challenge.Url, new { }, stop);
        }
        catch (AcmeException e) when (e.Status == 409)
        {
            // The validation is under way: an earlier process has asked for it, or the answer was lost.
        }
    }

    public Task FinalizeAsync(AcmeOrder order, string host, SealedKey hostKey, CancellationToken stop)
    {
        using var key = settings.Seal.Open(hostKey, host);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        var request = new CertificateRequest(new X500DistinguishedName(""), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build(critical: true));
        return PostAsync(order.Finalize, new { csr = Encode(request.CreateSigningRequest()) }, stop);
    }

    /// <returns>The certificate and the intermediate ones, in PEM.</returns>
    public async Task<string> DownloadAsync(AcmeOrder order, CancellationToken stop) =>
        Encoding.ASCII.GetString((await PostAsync(order.Certificate, null, stop)).Body);

    private static string Encode(byte[]? bytes) => Base64Url.EncodeToString(bytes);

    /// <summary>The members are in the order that a thumbprint needs (RFC 7638).</summary>
    private static JsonObject PublicPartOf(ECDsa key)
    {
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        return new JsonObject { ["crv"] = "P-256", ["kty"] = "EC", ["x"] = Encode(point.X), ["y"] = Encode(point.Y) };
    }

    private static Uri UrlOf(string? text) =>
        text?.Length <= MaxUrlLength && Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttps
            ? url
            : throw new AcmeException($"the authority sent '{text}' in the place of a URL with https://");

    private static T Parse<T>(Answer answer)
    {
        try
        {
            return Json.Read<T>(answer.Body);
        }
        catch (JsonException)
        {
            throw answer.Failure($"{answer.Url} answers {answer.Status} with content that is not ACME");
        }
    }

    private static Answer Accepted(Answer answer) => answer.Status < 300 ? answer : throw answer.Failure($"{Parse<AcmeProblem>(answer)}");

    private ECDsa OpenKey() => settings.Seal.Open(accountKey, settings.Directory.AbsoluteUri);

    private async Task<AcmeDirectory> DirectoryAsync(CancellationToken stop)
    {
        if (_directory is null || _directoryUntil <= time.GetUtcNow())
        {
            _directory = Parse<AcmeDirectory>(Accepted(await SendAsync(HttpMethod.Get, settings.Directory, null, stop)));
            _directoryUntil = time.GetUtcNow() + DirectoryLifetime;
        }

        return _directory;
    }

    /// <param name="payload">Null reads the resource.</param>
    private async Task<Answer> PostAsync(string? url, object? payload, CancellationToken stop)
    {
        if (_account is null)
        {
            // For a key that it knows, the authority names the existing account.
            string[] contact = settings.Contact is null ? [] : [$"mailto:{settings.Contact}"];
            var account = new { termsOfServiceAgreed = true, contact };
            var answer = await SendSignedAsync(UrlOf((await DirectoryAsync(stop)).NewAccount), account, stop);
            _account = UrlOf(answer.Location).OriginalString;
        }

        return await SendSignedAsync(UrlOf(url), payload, stop);
    }

    private async Task<Answer> SendSignedAsync(Uri url, object? payload, CancellationToken stop)
    {
        for (var refused = 0; refused < MaxBadNonces; refused++)
        {
            if (_nonce is null)
                Accepted(await SendAsync(HttpMethod.Head, UrlOf((await DirectoryAsync(stop)).NewNonce), null, stop));
            var answer = await SendAsync(HttpMethod.Post, url, Signed(url, payload), stop);
            if (answer.Status != 400 || Parse<AcmeProblem>(answer).Kind != "badNonce")
                return Accepted(answer);
        }

        throw new AcmeException($"the authority has refused {MaxBadNonces} of its own nonces") { IsPassing = true };
    }

    private byte[] Signed(Uri url, object? payload)
    {
        using var key = OpenKey();
        var header = new JsonObject { ["alg"] = "ES256", ["nonce"] = _nonce, ["url"] = url.OriginalString };
        if (_account is null)
            header["jwk"] = PublicPartOf(key);
        else
            header["kid"] = _account;
        var (head, body) = (Encode(Json.Write(header)), payload is null ? "" : Encode(Json.Write(payload)));
        var signature = Encode(key.SignData(Encoding.ASCII.GetBytes($"{head}.{body}"), HashAlgorithmName.SHA256));
        return Json.Write(new { @protected = head, payload = body, signature });
    }

    private async Task<Answer> SendAsync(HttpMethod method, Uri url, byte[]? body, CancellationToken stop)
    {
        using var limit = new CancellationTokenSource(Patience, time);
        using var link = stop.Register(limit.Cancel);
        using var request = new HttpRequestMessage(method, url) { Headers = { { "User-Agent", "Actors.Edge" } } };
        request.Content = body is null ? null : new ByteArrayContent(body) { Headers = { ContentType = new("application/jose+json") } };
        _nonce = null;
        try
        {
            using var response = await http.SendAsync(request, limit.Token);
            await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, limit.Token);
            var headers = response.Headers;
            _nonce = headers.TryGetValues("Replay-Nonce", out var nonces) ? nonces.First() : null;
            RetryAfter = headers.RetryAfter?.Delta ?? (headers.RetryAfter?.Date - time.GetUtcNow()) ?? TimeSpan.Zero;
            var location = headers.Location is { IsAbsoluteUri: false } relative ? new Uri(url, relative) : headers.Location;
            var content = await response.Content.ReadAsByteArrayAsync(limit.Token);
            return new Answer(url, (int)response.StatusCode, location?.OriginalString, content, RetryAfter);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            var reason = limit.IsCancellationRequested ? $"no answer within {Patience.TotalSeconds} s" : e.GetBaseException().Message;
            throw new AcmeException($"the request to {url.Authority} has failed: {reason}") { IsPassing = true };
        }
    }

    private sealed record Answer(Uri Url, int Status, string? Location, byte[] Body, TimeSpan RetryAfter)
    {
        public AcmeException Failure(string message) =>
            new(message) { IsPassing = Status is 429 or >= 500, RetryAfter = RetryAfter, Status = Status };
    }
}
