using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>Writes the lines of a stream as keys, several at a time, and counts the results.</summary>
/// <remarks>
/// A line is sent again until it is acknowledged. Writing the same value twice does no harm, so no tokens are needed. When a line is not
/// acknowledged in time, the load stops, because each further line would probably take as long.
/// </remarks>
/// <param name="context">The cluster and the group.</param>
/// <param name="retryFor">How long to try each line.</param>
/// <param name="keys">Turns the lines into keys.</param>
internal sealed class Load(ClientContext context, TimeSpan retryFor, KeyLines keys) : IDisposable
{
    private const int MaxComplaints = 10;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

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

    public async Task RunAsync(IAsyncEnumerable<TextLine> lines, int parallel)
    {
        var queue = Channel.CreateBounded<TextLine>(parallel);
        var workers = Enumerable.Range(0, parallel).Select(_ => WorkAsync(queue.Reader)).ToArray();
        try
        {
            await ReadAsync(lines, queue.Writer);
        }
        catch (OperationCanceledException)
        {
            // A line failed for good. The lines that are on their way are still awaited.
        }
        finally
        {
            queue.Writer.Complete();
            await Task.WhenAll(workers);
            _time.Stop();
        }
    }

    public void Dispose() => _giveUp.Dispose();

    private async Task ReadAsync(IAsyncEnumerable<TextLine> lines, ChannelWriter<TextLine> queue)
    {
        await foreach (var line in lines.WithCancellation(_giveUp.Token))
        {
            if (keys.IsEmpty(line))
                continue;
            if (keys.IsPadded(line) && _padded++ == 0)
                _firstPadded = line.Number;
            await queue.WriteAsync(line, _giveUp.Token);
        }
    }

    private async Task WorkAsync(ChannelReader<TextLine> queue)
    {
        await foreach (var line in queue.ReadAllAsync())
        {
            if (_giveUp.IsCancellationRequested)
                return;
            try
            {
                await PutAsync(line.Number, $"{context.Path}/keys/{RequestTarget.Encode(keys.KeyOf(line))}", Encoding.ASCII.GetBytes(line.Number.ToString(CultureInfo.InvariantCulture)));
            }
            catch (CommandException e)
            {
                Refuse(line.Number, e.Message);
            }
        }
    }

    private async Task PutAsync(long number, string path, byte[] value)
    {
        var started = Stopwatch.GetTimestamp();
        for (var pause = FirstPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            var (failure, wait) = await TryAsync(path, value);
            if (failure is null)
            {
                Interlocked.Increment(ref _acknowledged);
                return;
            }

            if (failure.ExitCode != ExitCode.Unavailable)
            {
                Refuse(number, failure.Message);
                return;
            }

            var next = wait > TimeSpan.Zero ? wait : pause;
            if (Stopwatch.GetElapsedTime(started) + next > retryFor)
            {
                Interlocked.Increment(ref _notAcknowledged);
                Complain(number, failure.Message + (wait > retryFor ? string.Create(CultureInfo.InvariantCulture, $"; the node asked for a pause of {wait.TotalSeconds:0} s, which is longer than --retry-for") : ""));
                await _giveUp.CancelAsync();
                return;
            }

            await Task.Delay(next);
        }
    }

    /// <summary>Sends a line once. Returns why it was not acknowledged (null when it was), and how long the node asks to wait before the next attempt.</summary>
    private async Task<(CommandException? Failure, TimeSpan Wait)> TryAsync(string path, byte[] value)
    {
        try
        {
            var answer = await context.Client.SendAsync(path, target => new HttpRequestMessage(HttpMethod.Put, target) { Content = new ByteArrayContent(value) });
            return answer.IsOk ? default : (answer.ToException(), answer.RetryAfter);
        }
        catch (CommandException e)
        {
            return (e, TimeSpan.Zero);
        }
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
}
