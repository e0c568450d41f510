using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;

namespace Actors.Testing;

/// <summary>Searches the files of a data folder. It decodes table files, in which a search for plain text would find nothing.</summary>
/// <remarks>RocksDB's own readers do not help here, because they hide rows that are deleted or overwritten.</remarks>
internal static class StoredFiles
{
    private const ulong TableMagic = 0x88e241b785f4cff7;
    private const int FooterBytes = 53;
    private const int MetaIndexSizeInFooter = 13;
    private const int BlockTrailerBytes = 5;
    private const byte Plain = 0, Lz4 = 4, Zstd = 7;

    /// <summary>The files below <paramref name="folder"/> that contain <paramref name="text"/>.</summary>
    public static List<string> With(string folder, string text) =>
    [
        .. Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Where(file => Decoded(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0),
    ];

    /// <summary>The bytes of a file. For a complete table file, all its keys and values follow.</summary>
    public static byte[] Decoded(string path)
    {
        var file = Portable.ReadOpenFile(path);
        if (file.Length < FooterBytes || BinaryPrimitives.ReadUInt64LittleEndian(file.AsSpan(^8)) != TableMagic)
            return file;
        var footer = file.Length - FooterBytes;
        var size = BinaryPrimitives.ReadInt32LittleEndian(file.AsSpan(footer + MetaIndexSizeInFooter));
        var metaIndex = Rows(Block(file, footer - BlockTrailerBytes - size, size));
        using var handle = Reader(metaIndex.Single(row => row.Key.AsSpan().SequenceEqual("rocksdb.index"u8)).Value);
        var partitions = BlocksIn(file, Block(file, handle.Read7BitEncodedInt(), handle.Read7BitEncodedInt()));
        using var decoded = new MemoryStream();
        decoded.Write(file);
        foreach (var (key, value) in partitions.SelectMany(index => BlocksIn(file, index)).SelectMany(Rows))
            decoded.Write([.. key, .. value]);
        return decoded.ToArray();
    }

    private static IEnumerable<byte[]> BlocksIn(byte[] file, byte[] index)
    {
        using var rows = Reader(index);
        while (rows.BaseStream.Position < EndOfRows(index))
        {
            Assert.Equal(0, rows.Read7BitEncodedInt());     // the keys of an index share no bytes
            rows.ReadBytes(rows.Read7BitEncodedInt());
            yield return Block(file, rows.Read7BitEncodedInt(), rows.Read7BitEncodedInt());
        }
    }

    private static IEnumerable<(byte[] Key, byte[] Value)> Rows(byte[] block)
    {
        using var rows = Reader(block);
        for (byte[] key = []; rows.BaseStream.Position < EndOfRows(block);)
        {
            var (shared, unshared, valueBytes) = (rows.Read7BitEncodedInt(), rows.Read7BitEncodedInt(), rows.Read7BitEncodedInt());
            key = [.. key.AsSpan(0, shared), .. rows.ReadBytes(unshared)];
            yield return (key, rows.ReadBytes(valueBytes));
        }
    }

    private static int EndOfRows(byte[] block) => block.Length - (4 * (BinaryPrimitives.ReadUInt16LittleEndian(block.AsSpan(^4)) + 1));

    private static byte[] Block(byte[] file, int offset, int size)
    {
        var stored = file[offset..(offset + size)];
        var compression = file[offset + size];
        if (compression == Plain)
            return stored;
        using var reader = Reader(stored);
        var block = new byte[reader.Read7BitEncodedInt()];
        var length = compression switch
        {
            Lz4 => K4os.Compression.LZ4.LZ4Codec.Decode(reader.ReadBytes(size), block),
            Zstd => Unpack(reader.ReadBytes(size), block),
            _ => throw new InvalidDataException($"a block has the unknown compression {compression}"),
        };
        Assert.Equal(block.Length, length);
        return block;
    }

    private static int Unpack(byte[] frame, byte[] block)
    {
        using var decoder = new ZstandardDecoder();
        Assert.Equal(OperationStatus.Done, decoder.Decompress(frame, block, out _, out var written));
        return written;
    }

    private static BinaryReader Reader(byte[] bytes) => new(new MemoryStream(bytes));
}
