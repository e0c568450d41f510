using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Actors.Timing;
using static System.FormattableString;

namespace Actors.Node.Commands;

/// <summary>Writes the lines of a stream as keys, several at a time, and counts the results.</summary>
/// <remarks>
/// A line is sent again until it is acknowledged. Writing the same value twice does no harm, so no tokens are needed. When a line is not
/// acknowledged in time, the load stops, because each further line would probably take as long.
/// All lines with one key go through one queue, and each is sent only after the one before it has ended.
/// </remarks>
/// <param name="context">The cluster and the group.</param>
/// <param name="retryFor">How long to try each line.</param>
/// <param name="keys">Turns the lines into keys.</param>
internal sealed class Load(ClientContext context, TimeSpan retryFor, KeyLines keys) : IDisposable
{
    private const int MaxComplaints = 10;
    private const int MaxLinesInRequest = 100;
    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1));

    private readonly PutSender _sender = new(context);
    private readonly Stopwatch _time = Stopwatch.StartNew();
    private readonly CancellationTokenSource _giveUp = new();
    private readonly List<(long Line, string Text)> _complaints = [];
    private long _acknowledged;
    private long _refused;
    private long _notAcknowledged;
    private long _padded;
    private long _firstPadded;

    public long Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>How many lines no node would accept, for example because they are too long.</summary>
    public long Refused => Volatile.Read(ref _refused);

    /// <summary>How many lines were sent and not acknowledged in time.</summary>
    public long NotAcknowledged => Volatile.Read(ref _notAcknowledged);

    /// <summary>Acknowledged lines per second.</summary>
    public double Rate => Acknowledged / Math.Max(_time.Elapsed.TotalSeconds, 0.001);

    /// <summary>The reasons of the first ten failures, in the order of the lines.</summary>
    public IEnumerable<string> Complaints => _complaints.OrderBy(complaint => complaint.Line).Select(complaint => complaint.Text);

    /// <summary>A note about keys that the user may not have wanted. Null when there is none.</summary>
    public string? Doubt => _padded == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"note: {_padded} lines have spaces at their beginning or end, which are now part of the keys; the first is line {_firstPadded}");

    public string Summary => string.Create(CultureInfo.InvariantCulture, $"{Acknowledged} lines acknowledged in {_time.Elapsed.TotalSeconds:F1} s, {Rate:F0}/s")
        + (Refused > 0 ? string.Create(CultureInfo.InvariantCulture, $"; {Refused} refused") : "")
        + (NotAcknowledged > 0 ? string.Create(CultureInfo.InvariantCulture, $"; {NotAcknowledged} not acknowledged, and the lines after them not sent") : "");

    public async Task RunAsync(TextReader lines, int parallel)
    {
        var requests = (parallel + MaxLinesInRequest - 1) / MaxLinesInRequest;
        var queues = Enumerable.Range(0, requests).Select(_ => Channel.CreateBounded<Line>(parallel)).ToArray();
        var workers = queues.Select(queue => WorkAsync(queue.Reader, parallel / requests)).ToArray();
        try
        {
            await ReadAsync(lines, queues);
        }
        catch (OperationCanceledException)
        {
            // A line failed for good. The lines that are on their way are still awaited.
        }
        finally
        {
            foreach (var queue in queues)
                queue.Writer.Complete();
            await Task.WhenAll(workers);
            _time.Stop();
        }
    }

    public void Dispose()
    {
        _giveUp.Dispose();
        _sender.Dispose();
    }

    private async Task ReadAsync(TextReader lines, Channel<Line>[] queues)
    {
        for (var number = 1L; await lines.ReadLineAsync(_giveUp.Token) is { } line; number++)
        {
            if (keys.IsEmpty(line))
                continue;
            if (keys.IsPadded(line) && _padded++ == 0)
                _firstPadded = number;
            try
            {
                var next = new Line(number, keys.KeyOf(line, isFirst: number == 1));
                await queues[(uint)next.Name.GetHashCode(StringComparison.Ordinal) % queues.Length].Writer.WriteAsync(next, _giveUp.Token);
            }
            catch (CommandException e)
            {
                Refuse(number, e.Message);
            }
        }
    }

    private async Task WorkAsync(ChannelReader<Line> queue, int linesInRequest)
    {
        var waiting = new List<Line>();
        while ((waiting.Count > 0 || await queue.WaitToReadAsync()) && !_giveUp.IsCancellationRequested)
        {
            while (waiting.Count < linesInRequest && queue.TryRead(out var next))
                waiting.Add(next);
            // The puts of a request have no order, so it takes only the first line of each key.
            var firsts = waiting.DistinctBy(line => line.Name).ToList();
            waiting = [.. waiting.Except(firsts)];
            await PutAsync(firsts);
        }
    }

    private async Task PutAsync(List<Line> lines)
    {
        var started = Stopwatch.GetTimestamp();
        for (var pause = Backoff.First; await TryAsync(lines) is [_, ..] open; pause = Backoff.Next(pause))
        {
            var wait = open.Max(each => each.Wait);
            var next = wait > TimeSpan.Zero ? wait : pause;
            if (Stopwatch.GetElapsedTime(started) + next > retryFor)
            {
                var note = Invariant($"; the node asked for a pause of {wait.TotalSeconds:0} s, which is longer than --retry-for");
                Interlocked.Add(ref _notAcknowledged, open.Count);
                foreach (var (line, reason, _) in open)
                    Complain(line.Number, wait > retryFor ? reason + note : reason);
                await _giveUp.CancelAsync();
                return;
            }

            lines = [.. open.Select(each => each.Line)];
            await Task.Delay(next);
        }
    }

    /// <summary>Sends lines once, and counts those that have ended. Returns the others.</summary>
    private async Task<List<(Line Line, string Reason, TimeSpan Wait)>> TryAsync(List<Line> lines)
    {
        var open = new List<(Line, string, TimeSpan)>();
        foreach (var (line, (failure, wait)) in lines.Zip(await _sender.TryAsync([.. lines.Select(each => each.Put)])))
        {
            if (failure is null)
                Interlocked.Increment(ref _acknowledged);
            else if (failure.ExitCode != ExitCode.Unavailable)
                Refuse(line.Number, failure.Message);
            else
                open.Add((line, failure.Message, wait));
        }

        return open;
    }

    private void Refuse(long number, string reason)
    {
        Interlocked.Increment(ref _refused);
        Complain(number, reason);
    }

    private void Complain(long number, string reason)
    {
        lock (_complaints)
        {
            if (_complaints.Count < MaxComplaints)
                _complaints.Add((number, string.Create(CultureInfo.InvariantCulture, $"line {number}: {reason}")));
        }
    }

    private sealed class Line(long number, byte[] key)
    {
        public long Number { get; } = number;

        /// <summary>The key with one character for each byte, for comparisons.</summary>
        public string Name { get; } = Encoding.Latin1.GetString(key);

        public (byte[] Key, byte[] Value) Put { get; } = (key, Encoding.ASCII.GetBytes(Invariant($"{number}")));
    }
}
