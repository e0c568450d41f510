using System.Reflection;
using System.Text.RegularExpressions;

namespace Actors.Hosting;

/// <summary>The versions that this process reports to the other nodes.</summary>
internal static partial class ProgramVersions
{
    private const int MaxLength = 64;       // they are part of each status

    public static string Library => Of(typeof(ActorsConfig).Assembly);

    public static string Application => Of(Assembly.GetEntryAssembly());

    private static string Of(Assembly? assembly)
    {
        var declared = assembly?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion;
        var version = CommitHash().Replace(declared ?? assembly?.GetName().Version?.ToString() ?? "", "$1");
        return version[..Math.Min(version.Length, MaxLength)];
    }

    // The SDK appends the whole hash of the commit.
    [GeneratedRegex("([+.][0-9a-f]{7})[0-9a-f]{33,}$")]
    private static partial Regex CommitHash();
}
