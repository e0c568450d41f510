using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>The request headers that <c>Vary</c> names, with the values they had in one request.</summary>
internal sealed class VaryKey
{
    /// <summary>
    /// Where several hosts and schemes have one <see cref="CacheKey"/>, this request header tells them apart. Each response varies by it.
    /// HTTP allows no such name, so neither a client nor an origin has the header.
    /// </summary>
    public const string Site = ":site";

    public static readonly VaryKey Empty = new([], []);

    private static readonly VaryKey?[] Recent = new VaryKey[1024];

    private readonly string[] _names;
    private readonly string[] _values;

    /// <param name="names">In lower case and in order, each with its value.</param>
    public VaryKey(string[] names, string[] values) => (_names, _values) = (names, values);

    public IReadOnlyList<string> Names => _names;
    public IReadOnlyList<string> Values => _values;

    /// <summary>In memory, for one response. A key that responses have in common costs them nothing.</summary>
    public int Size => _names.Length == 0 || IsCommon ? 0 : 88 + _values.Sum(value => 96 + (sizeof(char) * value.Length));

    private bool IsCommon { get; init; }

    /// <summary>An equal key that other responses have too, if there is a recent one.</summary>
    public VaryKey Shared()
    {
        if (_names.Length == 0 || Size > 1024)
            return this;
        ref var slot = ref Recent[(uint)_values.Aggregate(0, HashCode.Combine) % Recent.Length];
        if (slot is { } known && known.IsSameAs(this))
            return known;
        slot = new VaryKey(_names, _values) { IsCommon = true };
        return this;
    }

    /// <param name="response">The response's headers.</param>
    /// <param name="request">The headers of the request that it answers.</param>
    public static VaryKey Of(IHeaderDictionary response, IHeaderDictionary request)
    {
        if (response.Vary.Count == 0)
            return Empty.With(request);
        string[] names = [.. HeaderList.Split(response.Vary).Select(name => name.ToLowerInvariant()).Distinct().Order(StringComparer.Ordinal)];
        return Of(names, request);
    }

    /// <summary>The same headers with the values of another request.</summary>
    public VaryKey With(IHeaderDictionary request) => Of(_names, request);

    /// <summary>The fewest headers of a request that this key matches.</summary>
    public HeaderDictionary ToHeaders()
    {
        var headers = new HeaderDictionary();
        foreach (var (name, value) in _names.Zip(_values).Where(header => header.Second.Length > 0))
            headers[name] = value[1..];
        return headers;
    }

    /// <summary>A response with this key answers the request. White space and line breaks in lists do not matter; <c>*</c> never matches.</summary>
    public bool Matches(IHeaderDictionary request)
    {
        for (var i = 0; i < _names.Length; i++)
        {
            if (_names[i] == "*" || _values[i] != Value(_names[i], request))
                return false;
        }

        return true;
    }

    /// <summary>The request differs from that of this key in harmless headers at most.</summary>
    public bool IsOfSameUser(IHeaderDictionary request) =>
        _names.Index().All(name => HarmlessHeaders.Common.IsHarmless(name.Item) || _values[name.Index] == Value(name.Item, request));

    /// <summary>Both select by the same headers with the same values.</summary>
    public bool IsSameAs(VaryKey other) => _names.SequenceEqual(other._names) && _values.SequenceEqual(other._values);

    /// <summary>The response varies by nothing but its <see cref="Site"/>, and fits this one. The check makes no strings.</summary>
    /// <param name="scheme">Such as <c>http://</c>.</param>
    /// <returns>Null if the response varies by other headers.</returns>
    public bool? MatchesSite(ReadOnlySpan<char> scheme, ReadOnlySpan<byte> host) => _names switch
    {
        [] => true,
        [Site] => _values[0].AsSpan() is ['=', .. var site] && site.StartsWith(scheme) && Ascii.Equals(host, site[scheme.Length..]),
        _ => null,
    };

    private static VaryKey Of(string[] names, IHeaderDictionary request)
    {
        if (request.ContainsKey(Site) && !names.Contains(Site))
            names = [Site, .. names];
        return names.Length == 0 ? Empty : new(names, Array.ConvertAll(names, name => Value(name, request)));
    }

    /// <summary>A missing header differs from an empty one.</summary>
    private static string Value(string name, IHeaderDictionary request)
    {
        if (!request.TryGetValue(name, out var lines))
            return "";
        var elements = HeaderList.Split(lines);
        return "=" + name switch
        {
            Site => lines.ToString(),

            // The order of codings means nothing. That of languages does to many origins.
            "accept-encoding" => AcceptedCodings.Of(lines),
            "accept-language" => string.Join(',', elements).ToLowerInvariant(),
            _ => string.Join(',', elements),
        };
    }
}
