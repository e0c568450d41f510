namespace Actors.Hosting.Http.Platform;

/// <summary>The folder in which programs keep data for this user.</summary>
internal static class UserData
{
    /// <summary>The runtime reads XDG_DATA_HOME only on Linux. Here it counts on each system.</summary>
    public static string Folder => Environment.GetEnvironmentVariable("XDG_DATA_HOME") is { } named && Path.IsPathFullyQualified(named)
        ? named
        : Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);
}
