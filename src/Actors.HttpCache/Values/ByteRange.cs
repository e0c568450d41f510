using System.Globalization;
using Microsoft.Net.Http.Headers;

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
        if (!RangeHeaderValue.TryParse(header, out var wanted) || !wanted.Unit.Equals("bytes", StringComparison.OrdinalIgnoreCase))
            return null;
        if (wanted.Ranges.Count > MaxCount)
            return null;
        var ranges = new List<ByteRange>();
        foreach (var item in wanted.Ranges)
        {
            if (One(item.From, item.To, size) is not { } range)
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

    private static ByteRange? One(long? first, long? last, long size)
    {
        if (first is null && size == 0 && last > 0)
            return null;        // the end of an empty body exists, but no Content-Range can name it
        if (first is null)
            return new ByteRange(Math.Max(0, size - last!.Value), Math.Min(size, last.Value));
        return first >= size ? new ByteRange(size, 0) : new ByteRange(first.Value, Math.Min(last ?? long.MaxValue, size - 1) - first.Value + 1);
    }
}
