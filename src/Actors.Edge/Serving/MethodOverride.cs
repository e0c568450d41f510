using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Serving;

/// <summary>A header with which a <c>POST</c> stands for another method.</summary>
/// <remarks>Only a <c>POST</c> passes it on. On a <c>GET</c>, it could change an answer that other viewers get from the cache.</remarks>
internal sealed record MethodOverride(string Header, string Method)
{
    private static readonly string[] Headers = ["X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override"];

    /// <summary>An origin may read any one of several methods in a header.</summary>
    public bool IsOneMethod => Method.All(char.IsAsciiLetter);

    public static MethodOverride[] Of(HttpRequest request) => HttpMethods.IsPost(request.Method) ? In(request.Headers) : [];

    private static MethodOverride[] In(IHeaderDictionary headers) =>
        [.. Headers.Select(name => new MethodOverride(name, headers[name].ToString())).Where(named => named.Method.Length > 0)];
}
