using System.Text.RegularExpressions;

namespace Actors.Backups.S3;

/// <summary>A checked place in S3. No message repeats a wrong address, because it may contain a password.</summary>
/// <param name="Prefix">Empty, or a folder with its last '/'.</param>
/// <param name="Endpoint">Null for Amazon.</param>
internal sealed partial record S3Address(string Bucket, string Prefix, string? Endpoint)
{
    private const string Insecure = "insecure-";

    public static S3Address Parse(string url, string? endpoint) => Pattern().Match(url) is { Success: true, Groups: var parts }
        ? new(parts["bucket"].Value, $"{parts["folder"].Value}/"[1..], string.IsNullOrEmpty(endpoint) ? null : Checked(endpoint))
        : throw new ArgumentException("an address in S3 is s3://BUCKET or s3://BUCKET/FOLDER, with letters, digits, '-', '_' and '.'");

    private static string Checked(string endpoint)
    {
        var isAskedFor = endpoint.StartsWith($"{Insecure}http://", StringComparison.Ordinal);
        if (!Uri.TryCreate(isAskedFor ? endpoint[Insecure.Length..] : endpoint, UriKind.Absolute, out var uri)
            || uri is not { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" })
        {
            throw new ArgumentException("the endpoint must be like https://HOST:PORT, without a user or a password");
        }

        return uri.Scheme is "https" || uri.IsLoopback || isAskedFor ? uri.AbsoluteUri.TrimEnd('/') : throw new ArgumentException(
            $"the endpoint has no TLS: use https://, or {Insecure}http://{uri.Authority} if you trust the network");
    }

    [GeneratedRegex(@"^s3://(?<bucket>[A-Za-z0-9][A-Za-z0-9._-]{0,254})(?<folder>(/[\w=-][\w.=-]*)*)/?\z")]
    private static partial Regex Pattern();
}
