using System.Diagnostics;

namespace Actors.Persistence.Tests;

/// <summary>Waits for real processes.</summary>
internal static class Eventually
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    public static Task TrueAsync(string goal, Func<bool> condition) => TrueAsync(goal, () => Task.FromResult(condition()));

    public static async Task TrueAsync(string goal, Func<Task<bool>> condition)
    {
        for (var clock = Stopwatch.StartNew(); !await condition(); await Task.Delay(200))
            Assert.True(clock.Elapsed < Limit, $"not within {Limit.TotalSeconds} s: {goal}");
    }
}
