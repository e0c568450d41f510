using System.Globalization;

namespace Actors.Backups;

/// <summary>The end of a backup's id. With it, a listing shows which process has made each backup.</summary>
/// <param name="Writer">A random number of the process that has made the backup.</param>
/// <param name="Number">Counts the backups of the cluster, from 1.</param>
internal readonly record struct BackupSerial(int Writer, long Number)
{
    /// <summary>It follows the serial in the id of an increment. Increments have their own count.</summary>
    public const string IncrementSuffix = "-i";

    public static bool IsOfIncrement(string id) =>
        id.EndsWith(IncrementSuffix, StringComparison.Ordinal) && Manifest.IsId(id[..^IncrementSuffix.Length]);

    /// <summary>Null for a legacy id, which has no serial.</summary>
    public static BackupSerial? In(string id)
    {
        if ((IsOfIncrement(id) ? id[..^IncrementSuffix.Length] : id).Split('-') is not [_, _, _, var writerText, var numberText])
            return null;
        var hasWriter = int.TryParse(writerText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var writer);
        var hasNumber = long.TryParse(numberText, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        return hasWriter && hasNumber ? new BackupSerial(writer, number) : null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Writer:x8}-{Number}");
}
