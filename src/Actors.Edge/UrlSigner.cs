using System.Security.Cryptography;
using Actors.Edge.Signing;

namespace Actors.Edge;

/// <summary>Signs URLs and cookies for private distributions, in the form that CloudFront uses.</summary>
public sealed class UrlSigner : IDisposable
{
    private readonly PemKey _key;

    /// <summary>Reads a private key.</summary>
    /// <param name="privateKey">In PEM: RSA with 2,048 to 4,096 bits, or ECDSA P-256.</param>
    /// <param name="keyId">The id under which the network knows the public key. Null for the id that <c>actors distribution key add</c> gives it by default.</param>
    /// <exception cref="ArgumentException">The text is no such key.</exception>
    public UrlSigner(string privateKey, string? keyId = null)
    {
        ArgumentNullException.ThrowIfNull(privateKey);
        _key = (privateKey.Contains("PRIVATE KEY", StringComparison.Ordinal) ? PemKey.TryRead(privateKey) : null) ?? throw new ArgumentException($"the key must be a private key, and {PemKey.Rule}");
        KeyId = keyId ?? _key.Id;
    }

    /// <summary>The id that the signatures name.</summary>
    public string KeyId { get; }

    /// <summary>Signs exactly this URL.</summary>
    /// <exception cref="ArgumentException">The URL does not begin with http:// or https://.</exception>
    public string Sign(string url, DateTimeOffset until)
    {
        var (sent, fragment) = Split(url);
        return Join(sent, Parts(new AccessPolicy(sent, until), new(Signature.Expires, $"{until.ToUnixTimeSeconds()}"))) + fragment;
    }

    /// <summary>Adds a signed policy to a URL. The same query parts open each other URL that the policy covers.</summary>
    /// <exception cref="ArgumentException">The URL does not begin with http:// or https://.</exception>
    public string Sign(string url, AccessPolicy policy)
    {
        var (sent, fragment) = Split(url);
        return Join(sent, Parts(policy)) + fragment;
    }

    /// <summary>The names and values of the cookies that open the URLs of a policy.</summary>
    public IReadOnlyDictionary<string, string> SignCookies(AccessPolicy policy) => Parts(policy).ToDictionary(part => Signature.CookiePrefix + part.Key, part => part.Value);

    /// <inheritdoc/>
    public void Dispose() => _key.Dispose();

    /// <summary>The part of a URL that a browser sends, in the browser's spelling, and the rest.</summary>
    internal static (string Sent, string Fragment) Split(string url) => Uri.TryCreate(url, UriKind.Absolute, out var parsed) && parsed.Scheme is "http" or "https"
        ? (parsed.GetLeftPart(UriPartial.Query), parsed.Fragment)
        : throw new ArgumentException($"'{url}' is not a URL: write such as http://shop.test/report.pdf");

    private static string Join(string url, KeyValuePair<string, string>[] parts) =>
        url + (url.Contains('?', StringComparison.Ordinal) ? '&' : '?') + string.Join('&', parts.Select(part => $"{part.Key}={part.Value}"));

    private KeyValuePair<string, string>[] Parts(AccessPolicy policy, KeyValuePair<string, string>? expires = null)
    {
        ArgumentNullException.ThrowIfNull(policy);
        var json = policy.ToJson();
        return
        [
            expires ?? new(Signature.Policy, Signature.Encode(json)),
            new(Signature.Value, Signature.Encode(_key.Sign(json, HashAlgorithmName.SHA256))),
            new(Signature.KeyId, KeyId),
            new(Signature.Hash, "SHA256"),
        ];
    }
}
