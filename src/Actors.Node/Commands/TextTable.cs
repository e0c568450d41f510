using System.Globalization;

namespace Actors.Node.Commands;

/// <summary>Tables in plain text.</summary>
internal static class TextTable
{
    /// <summary>Aligns the columns of rows with the same number of cells.</summary>
    public static IEnumerable<string> Lines(IReadOnlyList<string[]> rows)
    {
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length)).ToArray();
        return rows.Select(row => string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }

    public static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}
