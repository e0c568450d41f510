using System.Buffers;
using System.Globalization;
using System.Text;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>Writes a stored key of a state machine for people.</summary>
internal static class StoredKeyText
{
    /// <summary>The key without its place in the keyspace. A shard key that is stored apart comes first, with a colon.</summary>
    public static string Of(ReadOnlySpan<byte> key, Keyspace? keyspace)
    {
        if (keyspace?.Map?.Order is not { } order)
            return Escaped(key);
        var space = keyspace.HasKeys ? -1 : order.SpaceLengthIn(key);
        if (space >= 0)
            return $"{Escaped(order.ShardKeyIn(key[..space]))}: {Escaped(key[space..])}";
        return Escaped(key[Math.Max(0, order.LengthIn(key))..]);
    }

    private static string Escaped(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(bytes, out var rune, out var length) is OperationStatus.Done;
            var isPrintable = isText && !Rune.IsControl(rune) && rune.Value != '\\';
            text.Append(isPrintable ? rune.ToString() : @"\x" + bytes[0].ToString("x2", CultureInfo.InvariantCulture));
            bytes = bytes[(isPrintable ? length : 1)..];
        }

        return text.ToString();
    }
}
