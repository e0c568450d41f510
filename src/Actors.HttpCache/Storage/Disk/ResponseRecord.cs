using System.IO.Hashing;
using System.Runtime.InteropServices;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Storage.Disk;

/// <summary>A response on the disk: its URL, status and headers, the places of its full chunks, and the bytes after them.</summary>
/// <remarks>The number of the rules that have let it be stored follows, which the oldest records lack. A checksum ends both.</remarks>
internal static class ResponseRecord
{
    private const byte Rules = 3;

    public static byte[] Write(CacheKey key, StoredResponse response, IReadOnlyList<DiskChunks.Place> places, ReadOnlySpan<byte> tail)
    {
        using var bytes = new MemoryStream(1024 + tail.Length);
        using var writer = new BinaryWriter(bytes);
        writer.Write(key.Url);
        writer.Write(response.Status);
        writer.Write(response.Freshness.Arrived.UtcTicks);
        writer.Write(response.Freshness.InitialAge.Ticks);
        writer.Write(response.Headers.Count);
        foreach (var (name, lines) in response.Headers)
        {
            writer.Write(name);
            WriteAll(writer, lines);
        }

        WriteAll(writer, response.Vary.Names);
        WriteAll(writer, response.Vary.Values);
        writer.Write(places.Count);
        foreach (var place in places)
        {
            writer.Write(place.Segment.Number);
            writer.Write(place.Offset);
            writer.Write(place.Hash);
        }

        writer.Write(tail.Length);
        writer.Write(tail);
        if (!response.IsLegacy)
            writer.Write(Rules);
        writer.Write(XxHash3.HashToUInt64(bytes.GetBuffer().AsSpan(0, (int)bytes.Length)));
        return bytes.ToArray();
    }

    /// <summary>Null if the record is damaged, is another URL's, or needs a segment that is gone.</summary>
    /// <param name="createBody">Makes the body from the places of its full chunks and the bytes after them.</param>
    public static StoredResponse? Read(
        byte[] record, CacheKey key, IReadOnlyDictionary<int, Segment> segments, Func<DiskChunks.Place[], byte[], Body> createBody)
    {
        var content = record.AsSpan(0, record.Length - sizeof(ulong));
        if (XxHash3.HashToUInt64(content) != BitConverter.ToUInt64(record, content.Length))
            return null;
        using var reader = new BinaryReader(new MemoryStream(record));
        if (reader.ReadString() != key.Url)
            return null;
        var status = reader.ReadInt32();
        var arrived = new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero);
        var age = new TimeSpan(reader.ReadInt64());
        var headers = new HeaderDictionary();
        for (var count = reader.ReadInt32(); count > 0; count--)
            headers[reader.ReadString()] = ReadAll(reader);
        var vary = new VaryKey(ReadAll(reader), ReadAll(reader));
        var places = new DiskChunks.Place[reader.ReadInt32()];
        for (var i = 0; i < places.Length; i++)
        {
            if (!segments.TryGetValue(reader.ReadInt32(), out var segment))
                return null;
            places[i] = new DiskChunks.Place(segment, reader.ReadUInt32(), reader.ReadUInt32());
        }

        var body = createBody(places, reader.ReadBytes(reader.ReadInt32()));
        return new StoredResponse(status, headers, body, vary, Freshness.Of(status, headers, arrived, arrived) with { InitialAge = age })
        {
            IsLegacy = reader.BaseStream.Position == content.Length || reader.ReadByte() < Rules,
        };
    }

    public static ulong HashOf(VaryKey vary) =>
        XxHash3.HashToUInt64(MemoryMarshal.AsBytes(string.Join('\n', vary.Names.Concat(vary.Values)).AsSpan()));

    private static void WriteAll(BinaryWriter writer, IReadOnlyCollection<string?> texts)
    {
        writer.Write(texts.Count);
        foreach (var text in texts)
            writer.Write(text ?? "");
    }

    private static string[] ReadAll(BinaryReader reader)
    {
        var texts = new string[reader.ReadInt32()];
        for (var i = 0; i < texts.Length; i++)
            texts[i] = reader.ReadString();
        return texts;
    }
}
