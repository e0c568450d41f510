using System.Buffers.Binary;
using System.Threading.Channels;
using Actors.Wire;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Hosting.Connections;

/// <summary>A connection with the frames of Akka.Remote. A frame is its length in four bytes, the lowest first, and its bytes.</summary>
internal sealed class StreamAssociation : AssociationHandle
{
    /// <summary>With so many unsent bytes, Akka.Remote keeps further messages and tries again.</summary>
    public const int MaxWaitingBytes = 16 << 20;

    private const int BatchBytes = 64 << 10;

    /// <summary>How long the last frames may take when the connection is closed.</summary>
    private static readonly TimeSpan ClosingLimit = TimeSpan.FromSeconds(1);

    private readonly Channel<ByteString> _waiting = Channel.CreateUnbounded<ByteString>(new() { SingleReader = true });
    private readonly TaskCompletionSource _closing = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _waitingBytes;

    public StreamAssociation(Address local, Address remote, Stream stream, int maxFrameBytes) : base(local, remote) =>
        Closed = RunAsync(stream, maxFrameBytes);

    public Task Closed { get; }

    /// <summary>While the thread pool is busy, a write goes to the end of its queue so many times, and takes more frames along.</summary>
    public int LateTurns { get; set; }

    public long WaitingBytes => Interlocked.Read(ref _waitingBytes);

    public bool IsFull => WaitingBytes > MaxWaitingBytes;

    private bool IsWorthWaiting => ThreadPool.PendingWorkItemCount > 1 && WaitingBytes < BatchBytes;

    public override bool Write(ByteString payload) => !IsFull && Enqueue(payload);

    /// <summary>Also takes a frame when the queue is full. False when the connection is closed.</summary>
    public static bool Enqueue(AssociationHandle connection, ByteString payload) =>
        connection is StreamAssociation stream ? stream.Enqueue(payload) : connection.Write(payload);

    [Obsolete("Only Akka.Remote calls it.")]
    public override void Disassociate() => Close();

    public void Close()
    {
        _waiting.Writer.TryComplete();
        _closing.TrySetResult();
    }

    private bool Enqueue(ByteString payload)
    {
        Interlocked.Add(ref _waitingBytes, payload.Length);
        return _waiting.Writer.TryWrite(payload);
    }

    private async Task RunAsync(Stream stream, int maxFrameBytes)
    {
        var writing = WriteAsync(stream);
        await Task.WhenAny(writing, ReadAsync(stream, maxFrameBytes), _closing.Task).ConfigureAwait(false);
        Close();
        await writing.WaitAsync(ClosingLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stream.DisposeAsync().ConfigureAwait(false);
    }

    private async Task WriteAsync(Stream stream)
    {
        var batch = new ByteWriter();
        try
        {
            while (await _waiting.Reader.WaitToReadAsync().ConfigureAwait(false))
            {
                for (var turn = 0; turn < LateTurns && IsWorthWaiting; turn++)
                    await Task.Yield();
                batch.Truncate(0);
                while (batch.Length < BatchBytes && _waiting.Reader.TryRead(out var frame))
                {
                    batch.Block(frame.Span);
                    Interlocked.Add(ref _waitingBytes, -frame.Length);
                }

                await stream.WriteAsync(batch.Memory).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (OutgoingConnection.IsEnd(e))
        {
            // the reader tells Akka.Remote
        }
    }

    private async Task ReadAsync(Stream stream, int maxFrameBytes)
    {
        // An actor completes this task, and its thread must not do the reading.
        var akka = await ReadHandlerSource.Task.ConfigureAwait(false);
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var buffer = new byte[BatchBytes];      // one system call brings many frames
        var unread = Memory<byte>.Empty;
        try
        {
            while (true)
            {
                while (unread.Length < sizeof(int))
                {
                    unread.CopyTo(buffer);
                    var count = await stream.ReadAsync(buffer.AsMemory(unread.Length)).ConfigureAwait(false);
                    if (count == 0)
                        return;
                    unread = buffer.AsMemory(0, unread.Length + count);
                }

                var length = BinaryPrimitives.ReadInt32LittleEndian(unread.Span);
                if (length < 0 || length > maxFrameBytes)
                {
                    var fault = $"a frame has {length} bytes, and akka.remote.dot-netty.tcp.maximum-frame-size is {maxFrameBytes}";
                    akka.Notify(new UnderlyingTransportError(new MalformedException(fault), fault));
                    return;
                }

                var frame = new byte[length];
                var buffered = Math.Min(length, unread.Length - sizeof(int));
                unread.Slice(sizeof(int), buffered).CopyTo(frame);
                unread = unread[(sizeof(int) + buffered)..];
                if (buffered < length)
                    await stream.ReadExactlyAsync(frame.AsMemory(buffered)).ConfigureAwait(false);
                if (length > 0)
                    akka.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame)));
            }
        }
        catch (Exception e) when (OutgoingConnection.IsEnd(e))
        {
            // one side has closed the connection
        }
        finally
        {
            akka.Notify(new Disassociated(DisassociateInfo.Unknown));
        }
    }
}
