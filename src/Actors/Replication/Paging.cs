using System.Buffers.Text;
using Actors.Replication.KeyValue;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The limits and cursors of the lists that show a state. A cursor is a position among stored keys, so it never expires.</summary>
internal static class Paging
{
    public const int DefaultLimit = 100;
    public const int MaxLimit = KeyValueLimits.MaxPageEntries;

    /// <summary>An answer ends with the first item that reaches this size.</summary>
    public const int AnswerBytes = KeyValueLimits.MaxPageBytes;

    public static bool IsCursor(string text) => Base64Url.IsValid(text);

    /// <summary>Null for an empty position, which in an answer stands for the end.</summary>
    public static string? CursorOf(ReadOnlySpan<byte> position) => position.IsEmpty ? null : Base64Url.EncodeToString(position);

    /// <summary>Checks the arguments of a request for a page. Returns the position of <paramref name="from"/>.</summary>
    public static byte[] StartOf(string? from, int limit)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxLimit);
        return from is null || IsCursor(from)
            ? Base64Url.DecodeFromChars(from)
            : throw new ArgumentException("the text is no cursor: pass the ContinueWith of the page before, or null", nameof(from));
    }

    /// <exception cref="MalformedException">The limit is out of range.</exception>
    public static int ReadLimit(ref ByteReader reader) => reader.Int32() is >= 1 and <= MaxLimit and var limit
        ? limit
        : throw new MalformedException($"the limit of a page must be from 1 to {MaxLimit}");
}
