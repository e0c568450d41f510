namespace Actors.Application.Tests;

/// <summary>Waits for real processes.</summary>
internal static class Eventually
{
    private static readonly Poller Poll = new(TimeSpan.FromMinutes(3), intervalMs: 200);

    public static Task TrueAsync(string goal, Func<bool> condition) => Poll.UntilAsync(condition, goal);

    public static Task TrueAsync(string goal, Func<Task<bool>> condition) => Poll.UntilAsync(condition, goal);

    /// <summary>For a value that changes. A failure shows it.</summary>
    public static Task FitsAsync<T>(string goal, T value, Func<T, bool> fits) => Poll.UntilAsync(() => Task.FromResult(value), fits, goal);
}
