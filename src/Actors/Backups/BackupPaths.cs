namespace Actors.Backups;

/// <summary>Keeps the paths of an <see cref="IBackupTarget"/> inside its place.</summary>
internal static class BackupPaths
{
    public static void Require(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (path.Length > 0 && !path.Split('/').All(IsName))
            throw new ArgumentException($"'{path}' is no path in a backup: use letters, digits, '-' and '.', with '/' between names");
    }

    private static bool IsName(string name) => name is [not '.', ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.');
}
