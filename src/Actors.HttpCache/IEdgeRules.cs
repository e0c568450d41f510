using System.Buffers;
using System.Net;
using Actors.HttpCache.Hits;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;

namespace Actors.HttpCache;

/// <summary>The decisions that an edge makes for its cache. They may change while the cache runs.</summary>
internal interface IEdgeRules
{
    HttpCacheBehavior? BehaviorFor(CacheKey key);

    /// <summary>The URL of the index object that answers for a folder. Null for another URL.</summary>
    string? IndexOf(CacheKey key) => null;

    /// <summary>The URLs that are rewritten to those of a purge.</summary>
    IEnumerable<PurgeTarget> SourcesOf(PurgeTarget target) => [];

    /// <summary>Null if the server must see the request, even when its response is stored.</summary>
    IHitRoute? RouteOf(ReadOnlySpan<char> host, ReadOnlySpan<char> target, bool isHttps);
}

/// <summary>Paths for which a stored response may be sent before the server parses the request.</summary>
internal interface IHitRoute
{
    /// <summary>Stands in the key in place of the scheme and host. At most 64 characters. Null if the key is the URL.</summary>
    string? KeyPrefix { get; }

    /// <summary>The viewer gets another response in place of one with this status.</summary>
    bool Replaces(int status);

    /// <summary>The last question before a hit is sent, so the request may be counted. False leaves it to the server.</summary>
    bool Admits(in PlainRequest request, IPAddress? client);

    /// <summary>Writes stored headers as the viewer gets them.</summary>
    /// <param name="lines">Each ends with CRLF.</param>
    void WriteHeaders(int status, ReadOnlySpan<byte> lines, IBufferWriter<byte> output);

    void CountHit();

    void CountSent(long bytes);
}
