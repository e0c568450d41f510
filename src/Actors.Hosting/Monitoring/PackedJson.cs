using System.IO.Compression;
using System.Text.Json;

namespace Actors.Hosting.Monitoring;

/// <summary>Compressed JSON that fits into a frame of Akka.Remote.</summary>
internal static class PackedJson
{
    /// <summary>Below the 128,000 bytes that a frame has by default.</summary>
    private const int MaxPackedBytes = 100_000;

    private const int MaxJsonBytes = 8 << 20;

    private static readonly JsonSerializerOptions Strict =
        new(JsonSerializerOptions.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    /// <summary>Null when the value is too large.</summary>
    public static byte[]? Pack<T>(T value)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, Strict);
        var packed = new byte[Math.Min(MaxPackedBytes, BrotliEncoder.GetMaxCompressedLength(json.Length))];
        return BrotliEncoder.TryCompress(json, packed, out var length, quality: 4, window: 18) ? packed[..length] : null;
    }

    /// <summary>Null for bytes that are no such value.</summary>
    public static T? Unpack<T>(byte[] packed) where T : class
    {
        try
        {
            using var source = new BrotliStream(new MemoryStream(packed), CompressionMode.Decompress);
            using var json = new MemoryStream();
            var part = new byte[4096];
            while (json.Length < MaxJsonBytes && source.Read(part) is > 0 and var count)
                json.Write(part, 0, count);
            return JsonSerializer.Deserialize<T>(json.ToArray(), Strict);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or InvalidDataException)
        {
            return null;
        }
    }
}
