using Actors.Membership;

namespace Actors.Replication;

/// <summary>An entry that was ordered for a client and is not committed yet.</summary>
internal readonly record struct PendingWrite(long Index, int Bytes, RequestKind Kind, string ReplyTo, LogPosition Session, long Sequence, TimeSpan At);

/// <summary>The entries that clients wait for, in log order.</summary>
internal sealed class PendingWrites
{
    private readonly Queue<PendingWrite> _queue = new();
    private readonly HashSet<(LogPosition Session, long Sequence)> _commands = [];

    /// <summary>Counts the bytes for the whole node; null for no such limit.</summary>
    public RequestBudget.Account? Budget { get; set; }

    public int Count => _queue.Count;

    public long Bytes { get; private set; }

    /// <summary>The index of the last write that was added; 0 after <see cref="Clear"/>.</summary>
    public long Last { get; private set; }

    /// <summary>The clients that wait. A client appears once for each of its writes.</summary>
    public IEnumerable<string> Clients => _queue.Select(write => write.ReplyTo);

    /// <param name="write">Its entry comes after all earlier ones in the log.</param>
    /// <param name="isOrderedHere">False when another replica ordered the command. A retry is then ordered again, and recognised as a duplicate when it is applied.</param>
    public void Add(in PendingWrite write, bool isOrderedHere)
    {
        _queue.Enqueue(write);
        Bytes += write.Bytes;
        Budget?.Take(write.Bytes);
        Last = write.Index;
        if (isOrderedHere && write.Kind is not RequestKind.Register)
            _commands.Add((write.Session, write.Sequence));
    }

    /// <summary>True when this replica has ordered the command, so that its reply will come.</summary>
    public bool HasOrdered(LogPosition session, long sequence) => _commands.Contains((session, sequence));

    /// <summary>Takes the next write if the log is committed up to <paramref name="index"/>.</summary>
    public bool TryTake(long index, out PendingWrite write)
    {
        if (!_queue.TryPeek(out write) || write.Index > index)
            return false;
        _queue.Dequeue();
        Bytes -= write.Bytes;
        Budget?.Release(write.Bytes);
        _commands.Remove((write.Session, write.Sequence));
        return true;
    }

    /// <summary>The bytes of the writes after <paramref name="after"/>, up to <paramref name="upTo"/>.</summary>
    public long BytesBetween(long after, long upTo)
    {
        var bytes = 0L;
        if (after >= upTo)
            return bytes;
        foreach (var write in _queue)
        {
            if (write.Index > upTo)
                break;
            if (write.Index > after)
                bytes += write.Bytes;
        }

        return bytes;
    }

    /// <summary>The address of the client that waits for each entry from <paramref name="first"/> to <paramref name="last"/>; empty when no client waits.</summary>
    public IReadOnlyList<Caller> CallersOf(long first, long last)
    {
        Caller[]? callers = null;
        foreach (var write in _queue)
        {
            if (write.Index > last)
                break;
            if (write.Index >= first)
                (callers ??= new Caller[last - first + 1])[write.Index - first] = new Caller(write.ReplyTo, write.Sequence);
        }

        return callers ?? [];
    }

    public void Clear()
    {
        Budget?.ReleaseAll();
        _queue.Clear();
        _commands.Clear();
        (Bytes, Last) = (0, 0);
    }
}
