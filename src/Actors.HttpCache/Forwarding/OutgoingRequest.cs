using System.Net;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Forwarding;

/// <summary>A request that has no server yet. One without content may go to several servers.</summary>
internal sealed record OutgoingRequest(HttpMethod Method, IHeaderDictionary Headers)
{
    private static readonly UriCreationOptions AsItIs = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary>Null for a request that only passes through.</summary>
    public FetchResponse? Fetch { get; init; }

    public HttpContent? Content { get; init; }
    public Version Version { get; init; } = HttpVersion.Version20;
    public HttpVersionPolicy VersionPolicy { get; init; } = HttpVersionPolicy.RequestVersionOrLower;

    /// <summary>The request changes nothing and has no body, so it may be sent again.</summary>
    public bool MayRepeat => Invalidation.IsSafe(Method.Method) && (Content is null || Content.Headers.ContentLength == 0);

    /// <summary>As gRPC does.</summary>
    public bool NeedsHttp2 => Version.Major == 2 && VersionPolicy is HttpVersionPolicy.RequestVersionExact;

    /// <param name="url">In the spelling that the server gets.</param>
    public HttpRequestMessage To(string url)
    {
        var message = new HttpRequestMessage(Method, new Uri(url, AsItIs))
        {
            Content = Content,
            Version = Version,
            VersionPolicy = VersionPolicy,
        };
        foreach (var (name, lines) in Headers)
        {
            if (name[0] == ':' || name.Equals("Host", StringComparison.OrdinalIgnoreCase))
                continue;
            foreach (var line in lines)
            {
                // Some clients send Content-Type with a GET, and only content can carry that header.
                if (!message.Headers.TryAddWithoutValidation(name, line))
                    (message.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(name, line);
            }
        }

        return message;
    }
}
