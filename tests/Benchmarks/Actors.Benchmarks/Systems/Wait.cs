using System.Diagnostics;

namespace Actors.Benchmarks.Systems;

/// <summary>Waits until servers report a state.</summary>
internal static class Wait
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Asks until the answer is not null. An exception of <paramref name="ask"/> means: not yet.</summary>
    /// <param name="what">The missing state, for a message such as "etcd: no leader within 60 s".</param>
    /// <param name="servers">The servers. If one of them has ended, waiting stops.</param>
    /// <param name="ask">Asks the servers.</param>
    /// <param name="cancellation">Stops the waiting.</param>
    public static async Task<T> ForAsync<T>(string what, IReadOnlyList<ServerProcess> servers, Func<Task<T?>> ask, CancellationToken cancellation)
        where T : class
    {
        var clock = Stopwatch.StartNew();
        var lastError = "";
        while (clock.Elapsed < Limit)
        {
            if (servers.FirstOrDefault(s => s.HasExited) is { } dead)
                throw new BenchmarkException($"{dead.Name} exited: {dead.Tail}");
            try
            {
                if (await ask() is { } answer)
                    return answer;
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                lastError = $": {e.Message}";
            }

            await Task.Delay(Pause, cancellation);
        }

        throw new BenchmarkException($"{what} within {Limit.TotalSeconds} s{lastError}");
    }
}
