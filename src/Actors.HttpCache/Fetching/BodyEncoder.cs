using System.IO.Compression;
using System.Numerics;

namespace Actors.HttpCache.Fetching;

/// <summary>Compresses one body. Only <see cref="EndAsync"/> writes the end, so a body that breaks off does not look complete.</summary>
/// <remarks>For a large body, each step first leaves the caller's thread. That may be a socket's, for which other clients wait.</remarks>
internal sealed class BodyEncoder : IDisposable
{
    /// <summary>Compressing so many bytes costs about as much as the changes of the thread would.</summary>
    private const int SmallBodyBytes = 8 << 10;

    // A client need not decode a window of more than 8 MB (RFC 9659).
    private const int StoredWindowBytes = 2 << 20;
    private const int PassingWindowBytes = 128 << 10;
    private const int LeastWindowBytes = 1 << 10;

    /// <summary><see cref="GZipStream"/> writes nothing for an empty body, which is no valid gzip.</summary>
    private static readonly byte[] EmptyGzip = Convert.FromHexString("1F8B08000000000000FF03000000000000000000");

    private readonly MemoryStream _output = new();
    private readonly Stream _encoder;
    private readonly Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> _write;
    private readonly bool _isSmall;

    /// <param name="coding"><c>br</c>, <c>zstd</c> or <c>gzip</c>.</param>
    /// <param name="isStored">Only a stored body is worth the megabytes that br and zstd need for a good ratio.</param>
    /// <param name="length">The announced length of the body, if it has one. A wrong one only costs time or bytes.</param>
    /// <param name="write">Gets the compressed bytes.</param>
    public BodyEncoder(string coding, bool isStored, long? length, Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> write)
    {
        _write = write;
        _isSmall = length <= SmallBodyBytes;
        _encoder = coding switch
        {
            "br" => new BrotliStream(_output, isStored ? CompressionLevel.Optimal : CompressionLevel.Fastest, leaveOpen: true),
            "zstd" => new ZstandardStream(_output, ZstdOptions(isStored, length), leaveOpen: true),
            _ => new GZipStream(_output, CompressionLevel.Optimal, leaveOpen: true),
        };
    }

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        if (!_isSmall)
            await Task.Yield();
        await _encoder.WriteAsync(bytes, cancellation);
        await DrainAsync(cancellation);
    }

    /// <summary>A client can then decode all that was written.</summary>
    public async ValueTask FlushAsync(CancellationToken cancellation)
    {
        if (!_isSmall)
            await Task.Yield();
        await _encoder.FlushAsync(cancellation);
        await DrainAsync(cancellation);
    }

    public async ValueTask EndAsync(CancellationToken cancellation)
    {
        if (!_isSmall)
            await Task.Yield();
        await _encoder.DisposeAsync();
        if (_output.Length == 0 && _encoder is GZipStream)
            await _output.WriteAsync(EmptyGzip, cancellation);
        await DrainAsync(cancellation);
    }

    public void Dispose()
    {
        _encoder.Dispose();
        _output.Dispose();
    }

    // An encoder clears tables of about its window's size, which takes far longer than a small body does.
    private static ZstandardCompressionOptions ZstdOptions(bool isStored, long? length)
    {
        var window = Math.Clamp(length ?? long.MaxValue, LeastWindowBytes, isStored ? StoredWindowBytes : PassingWindowBytes);
        return new() { Quality = isStored ? 6 : 1, WindowLog2 = BitOperations.Log2(BitOperations.RoundUpToPowerOf2((uint)window)) };
    }

    private async ValueTask DrainAsync(CancellationToken cancellation)
    {
        if (_output.Length == 0)
            return;
        await _write(_output.GetBuffer().AsMemory(0, (int)_output.Length), cancellation);
        _output.SetLength(0);
    }
}
