using System.Buffers.Text;
using System.IO.Hashing;
using System.Text;

namespace Actors.Indexes;

/// <summary>The position of a page's last row, as a text for a URL. It works at each node, and after a restore.</summary>
/// <remarks>
/// It lacks the parts of the key that the query fixes, and must lie in the query's range. So not even a cursor with a right checksum
/// reaches another row than the query itself does. The bounds of a range may move between two pages, as the present time does.
/// </remarks>
internal static class IndexCursor
{
    private const int ChecksumBytes = sizeof(long);
    private const int MaxLength = 4_096;

    public static string Write(ReadOnlySpan<byte> position, IndexLayout layout, KeyFilter filter) =>
        Base64Url.EncodeToString([.. ChecksumOf(position, layout, filter), .. position[filter.Prefix.Length..]]);

    /// <exception cref="ArgumentException">No page of this query has given the cursor.</exception>
    public static byte[] Read(string cursor, IndexLayout layout, KeyFilter filter)
    {
        var bytes = cursor.Length <= MaxLength && Base64Url.IsValid(cursor) ? Base64Url.DecodeFromChars(cursor) : [];
        if (bytes.Length > ChecksumBytes)
        {
            byte[] position = [.. filter.Prefix, .. bytes.AsSpan(ChecksumBytes)];
            var isInRange = position.SequenceCompareTo(filter.From) >= 0 && position.SequenceCompareTo(filter.To) < 0;
            if (isInRange && bytes.StartsWith(ChecksumOf(position, layout, filter)))
                return position;
        }

        throw KeyFilter.Invalid($"the cursor is not of this query of '{layout.Name}': pass the Next of its last page, or none");
    }

    private static byte[] ChecksumOf(ReadOnlySpan<byte> position, IndexLayout layout, KeyFilter filter) =>
        XxHash3.Hash([.. Encoding.UTF8.GetBytes(layout.Signature), .. filter.Beginnings, .. position], seed: filter.Prefix.Length);
}
