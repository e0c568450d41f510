using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Actors.Replication;
using Actors.Wire;

namespace Actors;

/// <summary>Some messages of a topic. An empty payload is a gap.</summary>
/// <param name="Cursor">The place after the last one. Without any, the latest place that the buffer has.</param>
internal sealed record TopicPage(long Cursor, IReadOnlyList<ReadOnlyMemory<byte>> Payloads)
{
    /// <summary>In place of a cursor: the reader wants only the latest place.</summary>
    public const long Present = -1;

    /// <summary>Cursors from this one on belong to one run of one node. Lower ones are the positions of a log.</summary>
    public const long FirstOfRuns = 1_000_000_000_000_000;

    /// <summary>The cursor before the first message of a run. A hash spreads the runs over 62 bits, so their cursors do not meet.</summary>
    /// <param name="run">See <see cref="Broadcast.BroadcastCursor.Run"/>.</param>
    public static long StartOf(long run) => run == 0 ? 0 : FirstOfRuns + (long)(XxHash3.HashToUInt64(BitConverter.GetBytes(run)) >> 2);

    public static TopicPage Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return new TopicPage(reader.Int64(), ByteReader.Array(ref reader, sizeof(int), (ref each) => each.Block()));
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Int64(Cursor);
        writer.Int32(Payloads.Count);
        foreach (var payload in Payloads)
            writer.Block(payload.Span);
        return writer.ToArray();
    }
}

/// <summary>The latest messages of a topic, by consecutive cursors. It waits for no reader, so a slow one delays nobody.</summary>
/// <param name="maxBytes">The bound on the payloads.</param>
/// <param name="end">Ends all listeners.</param>
internal sealed class TopicBuffer(long maxBytes, ListenerScheduler scheduler, CancellationToken end)
{
    public const int MaxMessages = 10_000;

    /// <summary>A page with one more message still fits a frame.</summary>
    private const int PageBytes = 48 << 10;

    /// <summary>A listener reads so much, and then lets other work run. A stalled one holds only this and one more message.</summary>
    private const int TurnBytes = 4 << 10;

    private readonly Lock _lock = new();
    private readonly Deque<ReadOnlyMemory<byte>> _payloads = new();
    private readonly HashSet<TaskCompletionSource> _idleListeners = [];
    private TaskCompletionSource? _next;
    private long _start;
    private long _last;
    private long _bytes;

    /// <summary>The cursor up to which the topic has deleted its messages. A reader before it gets a gap.</summary>
    public Func<long> Expired { get; init; } = () => 0;

    public long Last => Interlocked.Read(ref _last);

    /// <param name="start">See <see cref="TopicPage.StartOf"/>.</param>
    public void Add(long cursor, ReadOnlyMemory<byte> payload, long start = 0)
    {
        lock (_lock)
        {
            var kept = cursor == _last + 1 ? MaxMessages - 1 : 0;
            while (_payloads.Count > kept || _bytes + payload.Length > maxBytes)
                _bytes -= _payloads.PopFront().Length;
            _payloads.PushBack(payload);
            _bytes += payload.Length;
            _start = start;
            _last = cursor;
            _next?.SetResult();
            _next = null;
            foreach (var turn in _idleListeners)
                scheduler.Add(turn);
            _idleListeners.Clear();
        }
    }

    /// <summary>Completes at once if <see cref="Read"/> has something, and otherwise with the next message.</summary>
    public Task NewsAsync(long after)
    {
        lock (_lock)
            return HasNews(after) ? Task.CompletedTask : (_next ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ListenAsync(long after, [EnumeratorCancellation] CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, end);
        for (var cursor = after; !end.IsCancellationRequested;)
        {
            var turn = NextTurn(cursor);
            using (either.Token.UnsafeRegister(_ => Wake(turn), state: null))
                await turn.Task.ConfigureAwait(false);
            if (stop.IsCancellationRequested)
                yield break;
            var page = Read(cursor, TurnBytes);
            cursor = page.Payloads.Count > 0 ? page.Cursor : cursor;
            foreach (var payload in page.Payloads)
                yield return payload;
        }
    }

    public TopicPage Read(long after, int pageBytes = PageBytes)
    {
        lock (_lock)
        {
            if (IsOfOtherRun(after))
                return new TopicPage(_last, [default]);

            while (_payloads.Count > 0 && _last - _payloads.Count < Expired())
                _bytes -= _payloads.PopFront().Length;
            var before = _last - _payloads.Count;
            var isComplete = after >= before || (after == 0 && before == _start);
            List<ReadOnlyMemory<byte>> page = isComplete ? [] : [default];
            var cursor = Math.Clamp(after, before, _last);
            for (var bytes = 0; cursor < _last && bytes < pageBytes; cursor++)
            {
                page.Add(_payloads[(int)(cursor - before)]);
                bytes += sizeof(int) + page[^1].Length;
            }

            return new TopicPage(cursor, page);
        }
    }

    private TaskCompletionSource NextTurn(long after)
    {
        var turn = new TaskCompletionSource();
        lock (_lock)
        {
            if (HasNews(after))
                scheduler.Add(turn);
            else
                _idleListeners.Add(turn);
        }

        return turn;
    }

    private void Wake(TaskCompletionSource turn)
    {
        lock (_lock)
        {
            if (_idleListeners.Remove(turn))
                scheduler.Add(turn);
        }
    }

    private bool HasNews(long after) => after < _last || IsOfOtherRun(after);

    // Without a log, each run of each node has its own cursors. The start is the same in all.
    private bool IsOfOtherRun(long cursor)
    {
        if (_start == 0)
            return cursor >= TopicPage.FirstOfRuns;
        return cursor > 0 && (cursor < _start || cursor > _last);
    }
}
