using System.Globalization;

namespace Actors.HttpCache.Values;

/// <summary>Consecutive bytes of a body.</summary>
internal readonly record struct ByteRange(long From, long Length)
{
    /// <summary>A request for more ranges gets the whole body.</summary>
    public const int MaxCount = 16;

    /// <summary>The position after the last byte.</summary>
    public long End => From + Length;

    /// <summary>The ranges of the header <c>Range</c> (RFC 9110, section 14), with those joined that overlap or touch.</summary>
    /// <returns>None if the body ends before all of them. Null means the whole body, which is also the answer to an unreadable header.</returns>
    public static IReadOnlyList<ByteRange>? Of(string? header, long size)
    {
        if (header is null || !header.StartsWith("bytes=", StringComparison.OrdinalIgnoreCase))
            return null;
        var texts = HeaderList.Split(header["bytes=".Length..]).Take(MaxCount + 1).ToList();
        if (texts.Count is 0 or > MaxCount)
            return null;
        var ranges = new List<ByteRange>();
        foreach (var text in texts)
        {
            if (One(text, size) is not { } range)
                return null;
            while (ranges.FindIndex(other => other.From <= range.End && range.From <= other.End) is >= 0 and var index)
            {
                var (from, end) = (Math.Min(range.From, ranges[index].From), Math.Max(range.End, ranges[index].End));
                range = new ByteRange(from, end - from);
                ranges.RemoveAt(index);
            }

            if (range.Length > 0)
                ranges.Add(range);
        }

        return ranges;
    }

    /// <summary>For the header <c>Content-Range</c>.</summary>
    public string Describe(long size) => string.Create(CultureInfo.InvariantCulture, $"bytes {From}-{End - 1}/{size}");

    private static ByteRange? One(string text, long size)
    {
        var ends = text.Split('-');
        if (ends.Length != 2 || !Read(ends[0], out var first) || !Read(ends[1], out var last) || (first ?? last) is null || last < first)
            return null;
        if (first is null && size == 0 && last > 0)
            return null;        // the end of an empty body exists, but no Content-Range can name it
        if (first is null)
            return new ByteRange(Math.Max(0, size - last!.Value), Math.Min(size, last.Value));
        return first >= size ? new ByteRange(size, 0) : new ByteRange(first.Value, Math.Min(last ?? long.MaxValue, size - 1) - first.Value + 1);
    }

    private static bool Read(string text, out long? number)
    {
        number = null;
        if (text.Length == 0)
            return true;
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value))
            return false;
        number = value;
        return true;
    }
}
