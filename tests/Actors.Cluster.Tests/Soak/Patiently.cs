namespace Actors.Cluster.Tests.Soak;

/// <summary>Waits for a recovery. It asks seldom, because thirteen processes share the cores.</summary>
internal static class Patiently
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly Poller Poll = new(Limit, intervalMs: 500);

    public static Task UntilAsync(string what, Func<Task<bool>> isTrue) => Poll.UntilAsync(isTrue, what);

    /// <summary>Repeats a request until it succeeds.</summary>
    public static Task<Answer> AskAsync(
        HttpNode node, HttpMethod method, string path, string? body = null, params (string, string)[] headers) =>
        Poll.UntilAsync(
            () => node.SendAsync(method, path, body, headers), answer => answer.Status is >= 200 and < 300, $"{method} {node.Url}{path}");

    /// <summary>Reads a document until it fits.</summary>
    public static Task<Answer> WatchAsync(HttpNode node, string path, Func<Answer, bool> fits) =>
        Poll.UntilAsync(() => AskAsync(node, HttpMethod.Get, path), fits, $"a fitting answer from {path}");
}
