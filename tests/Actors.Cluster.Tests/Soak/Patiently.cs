using System.Diagnostics;

namespace Actors.Cluster.Tests.Soak;

/// <summary>Waits for a recovery. It asks seldom, because thirteen processes share the cores.</summary>
internal static class Patiently
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public static Task UntilAsync(string what, Func<Task<bool>> isTrue) => UntilAsync(() => what, isTrue);

    /// <summary>Repeats a request until it succeeds.</summary>
    public static async Task<Answer> AskAsync(HttpNode node, HttpMethod method, string path, string? body = null, params (string, string)[] headers)
    {
        Answer? answer = null;
        await UntilAsync(() => $"{method} {node.Url}{path}, last answered {answer}", async () => (answer = await node.SendAsync(method, path, body, headers)).Status is >= 200 and < 300);
        return answer!;
    }

    /// <summary>Reads a document until it fits.</summary>
    public static async Task<Answer> WatchAsync(HttpNode node, string path, Func<Answer, bool> fits)
    {
        Answer? answer = null;
        await UntilAsync(() => $"{path} still says {answer}", async () => fits(answer = await AskAsync(node, HttpMethod.Get, path)));
        return answer!;
    }

    private static async Task UntilAsync(Func<string> what, Func<Task<bool>> isTrue)
    {
        for (var clock = Stopwatch.StartNew(); !await isTrue(); await Task.Delay(500))
            Assert.True(clock.Elapsed < Limit, $"not within {Limit.TotalSeconds} s: {what()}");
    }
}
