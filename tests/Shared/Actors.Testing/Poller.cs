using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Actors.Testing;

/// <summary>Checks a condition in real time until it holds. At the limit, it throws a <see cref="TimeoutException"/>.</summary>
/// <remarks>An exception from a check ends the wait at once. A check that has begun is not interrupted.</remarks>
/// <param name="limit">The time that each wait may take.</param>
/// <param name="intervalMs">The pause between two checks.</param>
internal sealed class Poller(TimeSpan limit, double intervalMs = 20)
{
    private readonly CancellationToken _deadline;

    /// <summary>For waits that share one deadline with other steps of a test.</summary>
    public Poller(CancellationTokenSource deadline, double intervalMs = 20)
        : this(TimeSpan.MaxValue, intervalMs) => _deadline = deadline.Token;

    public Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "") =>
        UntilAsync(() => Task.FromResult(holds()), what);

    public Task UntilAsync(Func<Task<bool>> holds, [CallerArgumentExpression(nameof(holds))] string what = "") =>
        UntilAsync(holds, isTrue => isTrue, what);

    /// <summary>Returns the first value that fits. A failure shows the last value.</summary>
    public async Task<T> UntilAsync<T>(Func<Task<T>> read, Func<T, bool> fits, [CallerArgumentExpression(nameof(fits))] string what = "")
    {
        var clock = Stopwatch.StartNew();
        while (true)
        {
            var value = await read();
            if (fits(value))
                return value;

            await Task.Delay(TimeSpan.FromMilliseconds(intervalMs));
            if (clock.Elapsed >= limit || _deadline.IsCancellationRequested)
                throw new TimeoutException($"not within {clock.Elapsed.TotalSeconds:f1} s: {what}{Describe(value)}");
        }
    }

    private static string Describe(object? last) => last switch
    {
        null or bool => "",
        IEnumerable<object> items => $"\nlast values:\n{string.Join('\n', items)}",
        _ => $"\nlast value: {last}",
    };
}
