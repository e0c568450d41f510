using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using Actors.HttpCache.Forwarding;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Signing;

/// <summary>The signature of one request, from its query or from its cookies.</summary>
internal sealed class Signature
{
    public const string Expires = "Expires";
    public const string Policy = "Policy";
    public const string Value = "Signature";
    public const string KeyId = "Key-Pair-Id";
    public const string Hash = "Hash-Algorithm";
    public const string CookiePrefix = "CloudFront-";

    private readonly Dictionary<string, string> _parts = [];

    /// <summary>When the query has a part of a signature, the cookies do not count.</summary>
    public Signature(HttpRequest request)
    {
        var others = (request.QueryString.HasValue ? request.QueryString.Value[1..].Split('&') : []).Where(part => !TryTake(part)).ToList();
        OtherQuery = others.Count == 0 ? default : new QueryString("?" + string.Join('&', others));
        IsInUrl = _parts.Count > 0;
        foreach (var cookie in IsInUrl ? [] : CookieFilter.CookiesOf(request).Where(IsCookie))
            TryTake(cookie[CookiePrefix.Length..]);
    }

    public bool IsInUrl { get; }

    /// <summary>The query without the signature.</summary>
    public QueryString OtherQuery { get; }

    /// <summary>Each cookie as <c>name=value</c>.</summary>
    public static bool IsCookie(string cookie) => cookie.StartsWith(CookiePrefix, StringComparison.Ordinal);

    public static string Encode(byte[] bytes) => Convert.ToBase64String(bytes).Replace('+', '-').Replace('=', '_').Replace('/', '~');

    /// <summary>Why the request may not be answered, in one line. Null when it may.</summary>
    /// <param name="urls">The spellings of the request's URL, without the signature. The signer has used one of them.</param>
    /// <param name="keyOf">Finds a key that may sign this URL.</param>
    public string? Refusal(IEnumerable<string> urls, IPAddress? viewer, DateTimeOffset now, Func<string, PemKey?> keyOf)
    {
        if (!_parts.TryGetValue(KeyId, out var id) || Decode(Value) is not { } signature)
            return "This content is private: the request needs a signed URL or signed cookies.";
        if (keyOf(id) is not { } key)
            return "The key of the signature is unknown or withdrawn.";
        var hash = _parts.GetValueOrDefault(Hash) == "SHA256" ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA1;
        return SignedPolicy(urls, json => key.Verify(json, signature, hash)) switch
        {
            null => "The signature is not valid for this URL.",
            var policy when now >= policy.Until => $"The signature expired at {policy.Until:u}. It is {now:u}.",
            var policy when now <= policy.From => $"The signature is valid after {policy.From:u}. It is {now:u}.",
            { Viewers: { } network } when viewer is null || !network.Contains(viewer) => "The signature is for viewers at another address.",
            _ => null,
        };
    }

    private AccessPolicy? SignedPolicy(IEnumerable<string> urls, Func<byte[], bool> isSigned)
    {
        if (Decode(Policy) is { } json)
            return isSigned(json) && AccessPolicy.TryRead(json) is { } policy && urls.Any(policy.Covers) ? policy : null;
        return long.TryParse(_parts.GetValueOrDefault(Expires), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds <= DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            ? urls.Select(url => new AccessPolicy(url, DateTimeOffset.FromUnixTimeSeconds(seconds))).FirstOrDefault(policy => isSigned(policy.ToJson()))
            : null;
    }

    private bool TryTake(string part)
    {
        if (part.Split('=', 2) is not [(Expires or Policy or Value or KeyId or Hash) and var name, var value])
            return false;
        _parts.TryAdd(name, Uri.UnescapeDataString(value));
        return true;
    }

    private byte[]? Decode(string name)
    {
        if (!_parts.TryGetValue(name, out var text))
            return null;
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text.Replace('-', '+').Replace('_', '=').Replace('~', '/'), bytes, out var length) ? bytes[..length] : null;
    }
}
