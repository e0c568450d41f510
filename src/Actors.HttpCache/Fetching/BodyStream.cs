namespace Actors.HttpCache.Fetching;

/// <summary>The body of a response, whose bytes go to a function.</summary>
internal sealed class BodyStream(Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> write, Func<Task> flush) : Stream
{
    public override bool CanRead => false;
    public override bool CanSeek => false;
    public override bool CanWrite => true;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        write(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => flush();

    public override void Flush() => throw Synchronous();
    public override void Write(byte[] buffer, int offset, int count) => throw Synchronous();
    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();

    private static InvalidOperationException Synchronous() =>
        new("Synchronous writes to a response are not allowed. Call WriteAsync or FlushAsync instead.");
}
