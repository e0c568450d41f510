namespace Actors.Replication;

/// <summary>Marks the library's own periodic commands, so that an idle cluster makes no spans.</summary>
internal static class UntracedWork
{
    private static readonly AsyncLocal<bool> Flag = new();

    public static bool IsRunning => Flag.Value;

    /// <summary>Lasts until the calling method ends. That method must be <c>async</c>.</summary>
    public static void Begin() => Flag.Value = true;
}
