using System.Text;

namespace Actors.Testing;

/// <summary>Shows stored records as lines of text, and compares them with the approved lines.</summary>
internal static class StoredBytes
{
    public static void Require(string name, IEnumerable<string> lines) => Approved.Require(
        name,
        lines,
        "These bytes are on the disks and in the backups of users. Give the new layout a new format number and a migration, "
        + "or read both layouts: see 'Stored records' in src/Actors/Storage/README.md.");

    public static string Pair(string name, KeyValuePair<byte[], byte[]> pair) => $"{name}: {Text(pair.Key)} = {Text(pair.Value)}";

    public static string Line(string name, ReadOnlySpan<byte> bytes) => $"{name}: {Text(bytes)}";

    /// <summary>Letters and digits as they are, every other byte as two digits in brackets: a diff shows the field that has changed.</summary>
    public static string Text(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        foreach (var value in bytes)
            _ = char.IsAsciiLetterOrDigit((char)value) ? text.Append((char)value) : text.Append($"<{value:x2}>");
        return text.Replace("><", " ").ToString();
    }
}
