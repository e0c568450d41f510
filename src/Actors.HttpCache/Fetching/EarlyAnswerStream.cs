using System.Net.Sockets;

namespace Actors.HttpCache.Fetching;

/// <summary>An HTTP/1 connection to an origin, which may answer and close before it has read an upload (RFC 9112, section 9.5).</summary>
/// <remarks>
/// The handler reads only after it has written everything. So the rest of the upload is dropped here.
/// If the origin has closed without an answer, the next read fails.
/// </remarks>
internal sealed class EarlyAnswerStream(Stream connection) : Stream
{
    private bool _isClosedByOrigin;

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => true;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static Stream Around(SocketsHttpPlaintextStreamFilterContext context) =>
        context.NegotiatedHttpVersion.Major == 1 ? new EarlyAnswerStream(context.PlaintextStream) : context.PlaintextStream;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            if (!_isClosedByOrigin)
                await connection.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException e) when (e.GetBaseException() is SocketException { SocketErrorCode: not SocketError.OperationAborted })
        {
            _isClosedByOrigin = true;
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        connection.ReadAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => connection.FlushAsync(cancellationToken);
    public override void Flush() => connection.Flush();
    public override int Read(byte[] buffer, int offset, int count) => connection.Read(buffer, offset, count);
    public override void Write(byte[] buffer, int offset, int count) => connection.Write(buffer, offset, count);
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            connection.Dispose();
        base.Dispose(disposing);
    }
}
