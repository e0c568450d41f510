using Actors.Hosting.Configuration;

namespace Actors.Hosting;

/// <summary>What the HTTP API answers in addition to its defaults, and where its tokens are.</summary>
/// <param name="Hosts">Host names, as of <see cref="NodeAddress.Host"/>.</param>
/// <param name="Origins">The origins of web pages, as a browser sends them.</param>
internal sealed record HttpAccess(IReadOnlyList<string> Hosts, IReadOnlyList<string> Origins)
{
    /// <summary>The name of the file with the named tokens in the TLS folder.</summary>
    public const string TokensName = "tokens";

    public static HttpAccess Default { get; } = new([], []);

    /// <summary>The file with the named tokens. Null for the one in the TLS folder.</summary>
    public string? TokensFile { get; init; }

    /// <param name="http">The block <c>actors.http</c>.</param>
    public static HttpAccess Read(SettingsBlock http)
    {
        return Of(Listed("hosts"), Listed("origins"), (key, why) => http.Fault(key.ToLowerInvariant(), why)) with
        {
            TokensFile = http.Has("tokens") ? http.Text("tokens", "the file that 'actors token new' writes") : null,
        };

        IReadOnlyList<string> Listed(string key) => http.Has(key) ? http.List(key) : [];
    }

    /// <summary>Checks both lists. <paramref name="fault"/> makes the exception from the name of a list and the reason.</summary>
    public static HttpAccess Of(IEnumerable<string> hosts, IEnumerable<string> origins, Func<string, string, Exception> fault)
    {
        return new HttpAccess([.. hosts.Select(Host)], [.. origins.Select(Origin)]);

        string Host(string text) =>
            NodeAddress.TryParseHost(text, out var host, out var error) ? host : throw fault(nameof(Hosts), $"has '{text}', which {error}");

        string Origin(string text) =>
            Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "" }
                ? OriginOf(url)
                : throw fault(nameof(Origins), $"has '{text}', which is not an origin: write such as \"http://localhost:3000\"");
    }

    public static string OriginOf(Uri url) => url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);

    /// <summary>The file with the named tokens, which need not exist. Null when neither it nor a TLS folder is set.</summary>
    public string? TokensIn(string tlsFolder) => TokensFile ?? (tlsFolder.Length > 0 ? Path.Combine(tlsFolder, TokensName) : null);
}
