using System.Reflection;
using Actors.Backups;

namespace Actors.Hosting;

/// <summary>Makes the target for a folder or an <c>s3://</c> address. It touches neither of them.</summary>
internal static class BackupTargets
{
    private const string S3Package = "Actors.Backups.S3";

    /// <summary>True for a text that begins like a URL. A drive of Windows has only one letter.</summary>
    public static bool IsUrl(string place) => place.IndexOf(':') is > 1 and var end && Uri.CheckSchemeName(place[..end]);

    /// <exception cref="ArgumentException">One line that says what would be right.</exception>
    public static IBackupTarget Open(string place, string? endpoint)
    {
        if (!IsUrl(place))
            return new FolderTarget(place);
        if (!place.StartsWith("s3://", StringComparison.Ordinal))
            throw new ArgumentException("write a folder, or \"s3://BUCKET/FOLDER\" in quotes");

        // It is found by its name, as Akka finds its plugins. So an application only adds the package.
        var type = Type.GetType($"{S3Package}.S3Target, {S3Package}")
            ?? throw new ArgumentException($"s3:// needs the package {S3Package}: add it to the application");
        return (IBackupTarget)type.GetConstructor([typeof(string), typeof(string)])!
            .Invoke(BindingFlags.DoNotWrapExceptions, null, [place, endpoint], null);
    }
}
