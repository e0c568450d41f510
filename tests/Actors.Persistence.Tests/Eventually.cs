namespace Actors.Persistence.Tests;

/// <summary>Waits for real processes.</summary>
internal static class Eventually
{
    private static readonly Poller Poll = new(TimeSpan.FromMinutes(3), intervalMs: 200);

    public static Task TrueAsync(string goal, Func<bool> condition) => Poll.UntilAsync(condition, goal);

    public static Task TrueAsync(string goal, Func<Task<bool>> condition) => Poll.UntilAsync(condition, goal);
}
