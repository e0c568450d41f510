using System.ComponentModel;
using System.IO.Hashing;

namespace Actors.Storage;

/// <summary>Compares byte arrays by content, as unsigned bytes. Every <see cref="Table"/> is sorted in this order.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed class BytesComparer : IComparer<byte[]>, IEqualityComparer<byte[]>
{
    /// <summary>The one instance.</summary>
    public static readonly BytesComparer Instance = new();

    private BytesComparer()
    {
    }

    /// <inheritdoc/>
    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

    /// <inheritdoc/>
    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    /// <inheritdoc/>
    public int GetHashCode(byte[] obj) => unchecked((int)XxHash3.HashToUInt64(obj));

    /// <summary>The first key after all keys with the prefix. Null for a prefix that has only bytes 0xFF, because no key comes after those.</summary>
    internal static byte[]? EndOfPrefix(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.TrimEnd((byte)0xFF).ToArray();
        if (end.Length == 0)
            return null;
        end[^1]++;
        return end;
    }
}
