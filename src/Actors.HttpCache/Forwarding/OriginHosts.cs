using System.Text.RegularExpressions;

namespace Actors.HttpCache.Forwarding;

/// <summary>The choices for the header <c>Host</c> that an origin gets: one of two words, or a host name.</summary>
internal static partial class OriginHosts
{
    public const string Origin = "origin";
    public const string Viewer = "viewer";

    /// <summary>Other settings take these as words, so nobody means a host by them.</summary>
    private static readonly string[] Words = ["none", "all", "on", "off", "true", "false"];

    public static bool IsValid(string choice) =>
        Name().IsMatch(choice) && !Words.Contains(choice) && Uri.TryCreate("http://" + choice, UriKind.Absolute, out _);

    [GeneratedRegex(@"^[a-z0-9._-]{0,252}[a-z0-9](:[0-9]{1,5})?\z")]
    private static partial Regex Name();
}
