namespace Actors.Storage;

/// <summary>Numbers of bytes for a person.</summary>
internal static class Sizes
{
    /// <summary>In powers of 1,000, as traffic is billed.</summary>
    public static string Size(long bytes) => bytes switch
    {
        >= 1_000_000_000 => $"{bytes / 1e9:F1} GB",
        >= 1_000_000 => $"{bytes / 1e6:F1} MB",
        _ => $"{bytes / 1e3:F1} kB",
    };
}
