using System.Diagnostics;
using System.Globalization;
using System.Net;
using Actors.Hosting.Http;
using Actors.Hosting.Http.Platform;
using Actors.Node.Commands;

namespace Actors.Node.Up;

/// <summary>The built-in writer of <c>actors up</c>. It increments a few counters without end, and checks every answer.</summary>
internal sealed class CheckedWriter(IReadOnlyList<Uri> nodes, ClientIdentity identity, string runFile) : IAsyncDisposable
{
    private const int Counters = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Short, so that a paused node does not make a write seem slow that another node could have taken.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private CancellationTokenSource? _stop;
    private Task _work = Task.CompletedTask;
    private string _path = "";

    /// <summary>Starts or stops, as the request file says.</summary>
    public async Task FollowRequestAsync()
    {
        var path = Requested();
        if (path == _path)
            return;
        await StopAsync();
        _path = path;
        if (path.Length == 0)
            return;
        _stop = new CancellationTokenSource();
        _work = RunAsync(path, _stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        WriterProgress.Delete(runFile);
    }

    private string Requested()
    {
        try
        {
            return SharedFile.Read(WriterProgress.RequestFile(runFile));
        }
        catch (IOException)
        {
            return "";
        }
    }

    private async Task StopAsync()
    {
        if (_stop is null)
            return;
        await _stop.CancelAsync();
        await _work;
        _stop.Dispose();
        _stop = null;
    }

    private async Task RunAsync(string path, CancellationToken stop)
    {
        var writes = Enumerable.Range(0, Counters).Select(_ => new CountedWrites()).ToList();
        var (longest, error) = (TimeSpan.Zero, "");
        var work = Task.WhenAll(writes.Select((counter, i) => IncrementAsync(i, counter)));
        while (!work.IsCompleted)
        {
            Report(isRunning: true);
            await Task.WhenAny(work, Task.Delay(ReportInterval, CancellationToken.None));
        }

        Report(isRunning: false);

        async Task IncrementAsync(int number, CountedWrites counter)
        {
            // Each counter asks another node first.
            using var client = new NodeClient([.. nodes.Skip(number % nodes.Count), .. nodes.Take(number % nodes.Count)], Timeout, identity);
            var key = string.Create(CultureInfo.InvariantCulture, $"{path}/keys/writer%2F{number + 1}?op=incr");
            var waitsSince = Stopwatch.GetTimestamp();
            while (!stop.IsCancellationRequested && error.Length == 0)
            {
                var answer = await TryAsync(client, key);
                lock (_lock)
                {
                    if (answer is null)
                        counter.LeaveOpen();
                    else if (answer.IsOk && long.TryParse(answer.Text, CultureInfo.InvariantCulture, out var value))
                        counter.Acknowledge(value);
                    else if (!MayWork(answer.Status))
                        error = answer.Member("detail");
                    if (Stopwatch.GetElapsedTime(waitsSince) is var wait && wait > longest)
                        longest = wait;
                }

                await Task.Delay(Pause, CancellationToken.None);
                if (answer is { IsOk: true })
                    waitsSince = Stopwatch.GetTimestamp();
            }
        }

        void Report(bool isRunning)
        {
            lock (_lock)
            {
                new WriterProgress(
                    path, isRunning, writes.Sum(each => each.Acknowledged), writes.Sum(each => each.Lost), writes.Sum(each => each.Repeated), (long)longest.TotalMilliseconds, error).Write(runFile);
            }
        }
    }

    /// <summary>Sends an increment. Null when it is not known whether it was applied.</summary>
    private static async Task<Answer?> TryAsync(NodeClient client, string path)
    {
        try
        {
            var answer = await client.SendAsync(path, target => new HttpRequestMessage(HttpMethod.Post, target));
            return answer.Status is HttpStatusCode.GatewayTimeout ? null : answer;
        }
        catch (CommandException)
        {
            return null;
        }
    }

    /// <summary>True for an answer after which the same request may succeed a little later.</summary>
    private static bool MayWork(HttpStatusCode status) => status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests;
}
