namespace Actors.Hosting.Platform;

internal static class HomeFolder
{
    /// <summary>The environment variable that names the user's home folder.</summary>
    public static string Variable => OperatingSystem.IsWindows() ? "USERPROFILE" : "HOME";
}
