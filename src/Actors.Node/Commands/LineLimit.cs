namespace Actors.Node.Commands;

/// <summary>Ends the reading of a stream at a line without an end, because a <see cref="StreamReader"/> would fill the memory.</summary>
internal sealed class LineLimit(Stream inner) : Stream
{
    private const int MaxBytes = 16 << 20;

    private long _lineBytes;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override int Read(byte[] buffer, int offset, int count) => Count(buffer.AsSpan(offset, inner.Read(buffer, offset, count)));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await inner.ReadAsync(buffer, cancellationToken);
        return Count(buffer.Span[..count]);
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private int Count(ReadOnlySpan<byte> read)
    {
        _lineBytes = read.ContainsAny("\r\n"u8) ? 0 : _lineBytes + read.Length;
        return _lineBytes <= MaxBytes
            ? read.Length
            : throw new CommandException(ExitCode.Usage, $"a line is longer than {MaxBytes >> 20} MiB: load a text file");
    }
}
