using Actors.Hosting.Configuration;

namespace Actors.Hosting;

/// <summary>What the HTTP API answers in addition to its defaults.</summary>
/// <param name="Hosts">Host names, as of <see cref="NodeAddress.Host"/>.</param>
/// <param name="Origins">The origins of web pages, as a browser sends them.</param>
internal sealed record HttpAccess(IReadOnlyList<string> Hosts, IReadOnlyList<string> Origins)
{
    /// <summary>The file with the named tokens. Null for the file <c>tokens</c> in the TLS folder.</summary>
    public string? TokensFile { get; init; }

    public static HttpAccess Default { get; } = new([], []);

    /// <param name="http">The block <c>actors.http</c>.</param>
    public static HttpAccess Read(SettingsBlock http)
    {
        return new HttpAccess([.. Listed("hosts").Select(Host)], [.. Listed("origins").Select(Origin)]);

        IReadOnlyList<string> Listed(string key) => http.Has(key) ? http.List(key) : [];

        string Host(string text) =>
            NodeAddress.TryParseHost(text, out var host, out var error) ? host : throw http.Fault("hosts", $"has '{text}', which {error}");

        string Origin(string text) =>
            Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "" }
                ? OriginOf(url)
                : throw http.Fault("origins", $"has '{text}', which is not an origin: write such as \"http://localhost:3000\"");
    }

    public static string OriginOf(Uri url) => url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);
}
