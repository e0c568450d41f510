using System.Text;

namespace Actors.Storage;

/// <summary>Reads the properties at the end of a table file. RocksDB's C interface gives them only as sums over whole levels.</summary>
/// <remarks>The layout is that of RocksDB's block-based tables from format version 6 on.</remarks>
internal static class TableProperties
{
    private const int FooterBytes = 53;
    private const int MetaIndexSizeInFooter = 13;
    private const int BlockTrailerBytes = 5;
    private const int LongestBlock = 1 << 20;

    /// <summary>How much larger the file would be without compression. Null when it is gone or cannot be read.</summary>
    /// <remarks>RocksDB itself reports damage when it reads the file.</remarks>
    public static long? SavedBytes(string path)
    {
        try
        {
            using var file = new BinaryReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            var footer = file.BaseStream.Length - FooterBytes;
            file.BaseStream.Position = footer + MetaIndexSizeInFooter;
            var metaIndexSize = file.ReadInt32();
            if (!SeekValue(file, footer - BlockTrailerBytes - metaIndexSize, metaIndexSize, "rocksdb.properties"))
                return null;
            var offset = file.Read7BitEncodedInt64();
            var size = file.Read7BitEncodedInt();
            return Math.Max(0, Number("rocksdb.uncompressed.data.size") - Number("rocksdb.data.size"));

            long Number(string name) => SeekValue(file, offset, size, name) ? file.Read7BitEncodedInt64() : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
        {
            return null;
        }
    }

    // A block has rows, the offsets of some of them, and the number of these offsets. A key omits what it shares with the one before.
    private static bool SeekValue(BinaryReader file, long offset, int size, string name)
    {
        var stream = file.BaseStream;
        stream.Position = offset + size - sizeof(int);
        var end = offset + size - (sizeof(int) * (file.ReadUInt16() + 1));
        var key = "";
        for (stream.Position = offset; stream.Position < end;)
        {
            var shared = Length();
            var unshared = Length();
            var valueBytes = Length();
            key = key[..shared] + Encoding.Latin1.GetString(file.ReadBytes(unshared));
            if (key == name)
                return true;
            stream.Position += valueBytes;
        }

        return false;

        int Length() => Math.Clamp(file.Read7BitEncodedInt(), 0, LongestBlock);
    }
}
