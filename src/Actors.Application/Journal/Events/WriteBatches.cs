using System.Diagnostics;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Sends the writes of many actors as one command. Each write has its own answer.</summary>
/// <remarks>
/// A write waits only while others are in flight, so a single actor never waits. A near group with quick syncs gets one command at
/// a time. A far one gets the next when as many wait as fly. With slow syncs, fewer are enough: see <see cref="SlowSyncBatch"/>.
/// </remarks>
internal sealed class WriteBatches(Func<ByteWriter, Task<ReadOnlyMemory<byte>>> submit, TimeProvider time)
{
    private const int MaxWrites = 120;
    private const int MaxBytes = 48 << 10;
    private const int AnswerBytes = 1 + sizeof(long);

    /// <summary>After one answer within the linger, the group counts as near for so many commands. Load slows the others.</summary>
    private const int NearCommands = 1_000;

    /// <summary>The longest wait for a near group's command in flight.</summary>
    private static readonly TimeSpan NearLinger = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest wait for other writes. Without it, a write to a far group would wait for a second round trip.</summary>
    /// <remarks>A busy node has long round trips too. With a shorter wait, it would pay for a command every few writes.</remarks>
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(10);

    /// <summary>For this long, writes go singly after the group has refused a batch: for its level, or for its size.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private List<Write> _waiting = [];
    private ITimer? _timer;
    private int _bytes;
    private int _flying;
    private int _nearCommands;
    private long? _refusedAt;

    /// <inheritdoc cref="GroupReply.SyncsSlowly"/>
    public bool SyncsSlowly { get; set; }

    private int Enough => KeepsOneInFlight ? MaxWrites : Math.Min(SyncsSlowly ? SlowSyncBatch.For(_flying) : _flying, MaxWrites);

    private bool KeepsOneInFlight => _flying > 0 && _nearCommands > 0 && !SyncsSlowly;

    /// <param name="command">A whole <see cref="JournalRequest.Write"/>, or one commit of an entity. All must be of one kind.</param>
    /// <returns>The answer to that command.</returns>
    public Task<ReadOnlyMemory<byte>> SubmitAsync(string id, ByteWriter command)
    {
        var write = new Write(id, command);
        lock (_lock)
        {
            if (_bytes + command.Length > MaxBytes)
                Send();
            _waiting.Add(write);
            _bytes += command.Length;
            if (_waiting.Count >= Enough || (_refusedAt is { } then && time.GetElapsedTime(then) < Pause))
                Send();
            else
                _timer ??= time.CreateTimer(_ => Flush(), null, KeepsOneInFlight ? NearLinger : Linger, Timeout.InfiniteTimeSpan);
        }

        return write.Task;
    }

    /// <summary>Sends the waiting writes now, so that no later command for <paramref name="id"/> passes them.</summary>
    public void Flush(string? id = null)
    {
        lock (_lock)
        {
            if (id is null || _waiting.Exists(write => write.Id == id))
                Send();
        }
    }

    private static ByteWriter Join(List<Write> writes)
    {
        var command = new ByteWriter(writes.Sum(write => write.Command.Length));
        var kind = (JournalRequest)writes[0].Command.Written[0];
        command.Byte((byte)(kind is JournalRequest.Write ? JournalRequest.WriteMany : kind));
        foreach (var write in writes)
            command.Raw(write.Command.Written[1..]);
        return command;
    }

    /// <summary>A command is in one trace only: that of its first traced write. The spans of the others get a link to that write.</summary>
    private static Activity? SpanOf(List<Write> writes)
    {
        var first = writes.Find(write => write.Span is { Recorded: true })?.Span;
        if (first is null)
            return writes[0].Span;
        foreach (var write in writes)
        {
            if (write.Span is { Recorded: true } other && other != first)
                other.AddLink(new ActivityLink(first.Context));
        }

        return first;
    }

    /// <summary>Runs under the lock, so that commands keep their order.</summary>
    private void Send()
    {
        if (_waiting is not [_, ..] writes)
            return;
        _timer?.Dispose();
        (_waiting, _bytes, _timer) = ([], 0, null);
        _ = SendAsync(writes);
    }

    private async Task SendAsync(List<Write> writes)
    {
        _flying += writes.Count;
        var start = time.GetTimestamp();
        Activity.Current = SpanOf(writes);
        var sent = submit(writes is [var only] ? only.Command : Join(writes));
        await ((Task)sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var failure = sent.IsCanceled ? new TaskCanceledException(sent) : sent.Exception?.InnerException;
        lock (_lock)
        {
            _flying -= writes.Count;
            _nearCommands = time.GetElapsedTime(start) < Linger ? NearCommands : Math.Max(0, _nearCommands - 1);
            var isRefused = failure is OperationFailedException refusal && refusal.Outcome.IsPermanentFailure();
            if (writes.Count > 1 && isRefused)
            {
                // Nothing was stored. Alone, a write cannot fail for another one.
                _refusedAt = time.GetTimestamp();
                writes.ForEach(write => _ = SendAsync([write]));
                return;
            }

            if (_flying == 0 || (SyncsSlowly && _waiting.Count >= Enough))
                Send();
        }

        for (var i = 0; i < writes.Count; i++)
        {
            if (failure is null)
                writes[i].SetResult((await sent.ConfigureAwait(false)).Slice(i * AnswerBytes, AnswerBytes));
            else
                writes[i].SetException(failure);
        }
    }

    private sealed class Write(string id, ByteWriter command) : TaskCompletionSource<ReadOnlyMemory<byte>>
    {
        public string Id => id;
        public ByteWriter Command => command;
        public Activity? Span { get; } = Activity.Current;
    }
}
