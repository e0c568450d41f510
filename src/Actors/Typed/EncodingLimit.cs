using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Actors.Typed;

/// <summary>The JSON of a value has passed its <see cref="EncodingLimit"/>. The rest of it was not written.</summary>
internal sealed class EncodingLimitException(int limit) : Exception($"its JSON is over the limit of {limit} bytes");

/// <summary>Makes <see cref="LosslessJson"/> stop early on this thread, so that a value far over a limit is never copied.</summary>
/// <remarks>Akka's serializers take no limit, so it cannot be an argument. The caller still checks the exact length.</remarks>
internal readonly struct EncodingLimit : IDisposable
{
    [ThreadStatic]
    private static int Bytes;

    [ThreadStatic]
    private static Utf8JsonWriter? IdleWriter;

    private readonly int _outer;

    public EncodingLimit(int bytes)
    {
        _outer = Bytes;
        Bytes = bytes;
    }

    public static bool IsSet => Bytes > 0;

    /// <summary>Writes the same bytes as <paramref name="options"/> alone.</summary>
    public static JsonWriterOptions WriterOptionsOf(JsonSerializerOptions options) => new()
    {
        Encoder = new BoundedEncoder(options.Encoder ?? JavaScriptEncoder.Default),
        Indented = options.WriteIndented,
        IndentCharacter = options.IndentCharacter,
        IndentSize = options.IndentSize,
        NewLine = options.NewLine,
        MaxDepth = options.MaxDepth,
        SkipValidation = true,
    };

    /// <exception cref="EncodingLimitException">The value is too large.</exception>
    public static byte[] Write<T>(T value, JsonSerializerOptions options, JsonWriterOptions writing)
    {
        using var buffer = new BoundedBuffer();
        var writer = IdleWriter ?? new Utf8JsonWriter(buffer);
        IdleWriter = null;      // a converter may write another value meanwhile
        writer.Reset(buffer, writing);
        JsonSerializer.Serialize(writer, value, options);
        IdleWriter = writer;
        return buffer.ToArray();
    }

    public void Dispose() => Bytes = _outer;

    private static void Require(int bytes)
    {
        if (bytes > Bytes)
            throw new EncodingLimitException(Bytes);
    }

    private sealed class BoundedBuffer : IBufferWriter<byte>, IDisposable
    {
        /// <summary>The writer reserves three bytes for each character, and an escape has six of those.</summary>
        private const int MaxReserve = 18;

        private byte[] _bytes = ArrayPool<byte>.Shared.Rent(1024);
        private int _length;

        public void Advance(int count) => _length += count;

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public Memory<byte> GetMemory(int sizeHint = 0)
        {
            Require(_length + (sizeHint / MaxReserve / 2));
            if (_bytes.Length - _length <= sizeHint)
            {
                var larger = ArrayPool<byte>.Shared.Rent(_length + sizeHint + 1);
                _bytes.AsSpan(0, _length).CopyTo(larger);
                ArrayPool<byte>.Shared.Return(_bytes);
                _bytes = larger;
            }

            return _bytes.AsMemory(_length);
        }

        public byte[] ToArray() => _bytes[.._length];

        public void Dispose()
        {
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = [];        // the idle writer keeps this object
        }
    }

    // The writer escapes a whole text into a buffer of its own, before it asks for room.
    private sealed class BoundedEncoder(JavaScriptEncoder inner) : JavaScriptEncoder
    {
        public override int MaxOutputCharactersPerInputCharacter => inner.MaxOutputCharactersPerInputCharacter;

        public override bool WillEncode(int unicodeScalar) => inner.WillEncode(unicodeScalar);

        public override unsafe int FindFirstCharacterToEncode(char* text, int textLength)
        {
            Require(textLength);
            return inner.FindFirstCharacterToEncode(text, textLength);
        }

        public override int FindFirstCharacterToEncodeUtf8(ReadOnlySpan<byte> utf8Text)
        {
            Require(utf8Text.Length);
            return inner.FindFirstCharacterToEncodeUtf8(utf8Text);
        }

        public override unsafe bool TryEncodeUnicodeScalar(int unicodeScalar, char* buffer, int bufferLength, out int written) =>
            inner.TryEncodeUnicodeScalar(unicodeScalar, buffer, bufferLength, out written);

        public override OperationStatus Encode(
            ReadOnlySpan<char> source, Span<char> destination, out int charsConsumed, out int charsWritten, bool isFinalBlock = true) =>
            inner.Encode(source, destination, out charsConsumed, out charsWritten, isFinalBlock);
    }
}
