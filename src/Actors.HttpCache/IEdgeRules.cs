using System.Buffers;
using Actors.HttpCache.Values;

namespace Actors.HttpCache;

/// <summary>The decisions that an edge makes for its cache. They may change while the cache runs.</summary>
internal interface IEdgeRules
{
    HttpCacheBehavior? BehaviorFor(CacheKey key);

    /// <summary>The URL of the index object that answers for a folder. Null for another URL.</summary>
    string? IndexOf(CacheKey key) => null;

    /// <summary>Null if the server must see the request, even when its response is stored.</summary>
    IHitRoute? RouteOf(ReadOnlySpan<char> host, ReadOnlySpan<char> target, bool isHttps);
}

/// <summary>Paths for which a stored response may be sent without further checks.</summary>
internal interface IHitRoute
{
    /// <summary>Stands in the key in place of the scheme and host. At most 64 characters. Null if the key is the URL.</summary>
    string? KeyPrefix { get; }

    /// <summary>The viewer gets another response in place of one with this status.</summary>
    bool Replaces(int status);

    /// <summary>Writes stored headers as the viewer gets them.</summary>
    /// <param name="lines">Each ends with CRLF.</param>
    void WriteHeaders(int status, ReadOnlySpan<byte> lines, IBufferWriter<byte> output);

    void CountHit();
}
