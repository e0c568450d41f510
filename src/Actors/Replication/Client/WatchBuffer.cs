using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Actors.Replication.Client;

/// <summary>The changes that wait for one watcher. It refuses a change when it is full, which ends the watch.</summary>
/// <param name="maxBytes">When the waiting changes have more, they are dropped. So a watcher that stands still keeps no memory.</param>
/// <param name="continuesAtOnce">True in a simulation, where the watcher runs on the only thread.</param>
internal sealed class WatchBuffer(long maxBytes, bool continuesAtOnce = false) : ChannelWriter<GroupEvent>
{
    /// <summary>The number of changes that may wait for a slow watcher.</summary>
    private const int MaxChanges = 10_000;

    private readonly Channel<GroupEvent> _changes =
        Channel.CreateUnbounded<GroupEvent>(new UnboundedChannelOptions { AllowSynchronousContinuations = continuesAtOnce });

    private int _count;
    private long _bytes;
    private volatile bool _isDropped;

    public override bool TryWrite(GroupEvent item)
    {
        if (_isDropped || Interlocked.Read(ref _bytes) > maxBytes)
        {
            if (item.IsPosition)
                return false;       // its refusal does not end the watch, so the changes must stay
            _isDropped = true;
            while (_changes.Reader.TryRead(out _))
            {
            }

            return false;
        }

        if (Volatile.Read(ref _count) >= MaxChanges)
            return false;
        Interlocked.Increment(ref _count);
        Interlocked.Add(ref _bytes, EventRing.BytesOf(item));
        return _changes.Writer.TryWrite(item);
    }

    public override bool TryComplete(Exception? error = null) => _changes.Writer.TryComplete(error);

    public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellationToken = default) =>
        _changes.Writer.WaitToWriteAsync(cancellationToken);

    /// <summary>The changes without a gap, and then the error with which the watch has ended.</summary>
    public async IAsyncEnumerable<GroupEvent> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var change in _changes.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
        {
            Interlocked.Decrement(ref _count);
            Interlocked.Add(ref _bytes, -EventRing.BytesOf(change));
            if (!_isDropped)
                yield return change;
        }
    }
}
