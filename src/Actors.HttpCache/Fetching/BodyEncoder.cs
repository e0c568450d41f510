using System.IO.Compression;

namespace Actors.HttpCache.Fetching;

/// <summary>Compresses one body. Only <see cref="EndAsync"/> writes the end, so a body that breaks off does not look complete.</summary>
/// <remarks>Each step first leaves the caller's thread. That may be a socket's thread, for which other clients wait.</remarks>
internal sealed class BodyEncoder : IDisposable
{
    /// <summary><see cref="GZipStream"/> writes nothing for an empty body, which is no valid gzip.</summary>
    private static readonly byte[] EmptyGzip = Convert.FromHexString("1F8B08000000000000FF03000000000000000000");

    // Windows of 2 MiB and 128 KiB. A client need not decode one of more than 8 MB (RFC 9659).
    private static readonly ZstandardCompressionOptions StoredZstd = new() { Quality = 6, WindowLog2 = 21 };
    private static readonly ZstandardCompressionOptions PassingZstd = new() { Quality = 1, WindowLog2 = 17 };

    private readonly MemoryStream _output = new();
    private readonly Stream _encoder;
    private readonly Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> _write;

    /// <param name="coding"><c>br</c>, <c>zstd</c> or <c>gzip</c>.</param>
    /// <param name="isStored">Only a stored body is worth the megabytes that br and zstd need for a good ratio.</param>
    /// <param name="write">Gets the compressed bytes.</param>
    public BodyEncoder(string coding, bool isStored, Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> write)
    {
        _write = write;
        _encoder = coding switch
        {
            "br" => new BrotliStream(_output, isStored ? CompressionLevel.Optimal : CompressionLevel.Fastest, leaveOpen: true),
            "zstd" => new ZstandardStream(_output, isStored ? StoredZstd : PassingZstd, leaveOpen: true),
            _ => new GZipStream(_output, CompressionLevel.Optimal, leaveOpen: true),
        };
    }

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        await Task.Yield();
        await _encoder.WriteAsync(bytes, cancellation);
        await DrainAsync(cancellation);
    }

    /// <summary>A client can then decode all that was written.</summary>
    public async ValueTask FlushAsync(CancellationToken cancellation)
    {
        await Task.Yield();
        await _encoder.FlushAsync(cancellation);
        await DrainAsync(cancellation);
    }

    public async ValueTask EndAsync(CancellationToken cancellation)
    {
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

    private async ValueTask DrainAsync(CancellationToken cancellation)
    {
        if (_output.Length == 0)
            return;
        await _write(_output.GetBuffer().AsMemory(0, (int)_output.Length), cancellation);
        _output.SetLength(0);
    }
}
