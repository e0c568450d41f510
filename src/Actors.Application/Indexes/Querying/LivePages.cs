using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Actors.Persistence.IndexStore;
using Actors.Wire;

namespace Actors.Indexes;

/// <summary>A page, with a hash that changes with its rows.</summary>
internal sealed record LivePage(IndexAnswer Answer, long Hash)
{
    public static LivePage Of(IndexAnswer answer)
    {
        var bytes = new ByteWriter();
        answer.Write(bytes);
        return new LivePage(answer, (long)XxHash3.HashToUInt64(bytes.Written));
    }
}

/// <summary>The pages of one index that this process watches. Equal queries share their reads.</summary>
internal sealed class LivePages(IndexSource source)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<string, Feed> _feeds = [];

    /// <summary>The first page is read after the loop has begun. A slow loop skips pages, so nothing piles up.</summary>
    public async IAsyncEnumerable<LivePage> WatchAsync(IndexRead read, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var bytes = new ByteWriter();
        read.Write(bytes);
        var key = Convert.ToBase64String(bytes.Written);
        var (feed, round) = Join(key, read);
        try
        {
            for (long? shown = null; ; round = feed.After(round))
            {
                var page = await round.WaitAsync(cancellation).ConfigureAwait(false);
                if (page.Hash != shown)
                    yield return page;
                shown = page.Hash;
            }
        }
        finally
        {
            Leave(key, feed);
        }
    }

    private (Feed Feed, Task<LivePage> Round) Join(string key, IndexRead read)
    {
        lock (_feeds)
        {
            var isNew = !_feeds.TryGetValue(key, out var feed);
            feed ??= new Feed(source, read);
            _feeds[key] = feed;
            feed.Watchers++;
            var round = feed.NextSoon();
            if (isNew)
                feed.Start();
            return (feed, round);
        }
    }

    private void Leave(string key, Feed feed)
    {
        lock (_feeds)
        {
            feed.Watchers--;
            if (feed.Watchers > 0)
                return;
            _feeds.Remove(key);
        }

        feed.Stop();
    }

    /// <summary>Reads one page in rounds: after each change, and for each new watcher.</summary>
    [SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The source has no timer.")]
    private sealed class Feed(IndexSource source, IndexRead read)
    {
        private readonly Lock _lock = new();
        private readonly CancellationTokenSource _stop = new();
        private TaskCompletionSource<LivePage> _next = NewRound();
        private TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private Task<LivePage>? _latest;

        public int Watchers { get; set; }

        // The feed outlives the request of its first watcher, so it must not carry that one's context.
        public void Start()
        {
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(RunAsync);
        }

        public void Stop() => _stop.Cancel();

        public Task<LivePage> NextSoon()
        {
            lock (_lock)
            {
                _joined.TrySetResult();
                return _next.Task;
            }
        }

        public Task<LivePage> After(Task<LivePage> seen)
        {
            lock (_lock)
                return _latest == seen ? _next.Task : _latest!;
        }

        private static TaskCompletionSource<LivePage> NewRound() => new(TaskCreationOptions.RunContinuationsAsynchronously);

        private async Task RunAsync()
        {
            while (!_stop.IsCancellationRequested)
            {
                var (round, joined) = BeginRound();
                using var ofRound = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
                try
                {
                    var changed = source.WhenChangedAsync(read, round.Task, ofRound.Token);
                    round.SetResult(LivePage.Of(await source.ReadPageAsync(read, ofRound.Token).ConfigureAwait(false)));
                    await Task.WhenAll(Task.Delay(Interval, ofRound.Token), Task.WhenAny(changed, joined)).ConfigureAwait(false);
                }
                catch (Exception e)
                {
                    round.TrySetException(e);
                    await Task.Delay(Interval, ofRound.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }

                await ofRound.CancelAsync().ConfigureAwait(false);
            }
        }

        private (TaskCompletionSource<LivePage> Round, Task Joined) BeginRound()
        {
            lock (_lock)
            {
                var round = _next;
                _latest = round.Task;
                _next = NewRound();
                _joined = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                return (round, _joined.Task);
            }
        }
    }
}
