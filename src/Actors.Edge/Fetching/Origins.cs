using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Telemetry;
using Actors.Regions;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Fetching;

/// <summary>Sends requests to origins: to the nearest one that works, and then to the second origin.</summary>
/// <param name="send">Sends a request for the named origin.</param>
internal sealed class Origins(
    Func<HttpRequestMessage, string, CancellationToken, Task<HttpResponseMessage>> send,
    LocalSettings settings, string loopMark, TimeProvider time, Random random, ILogger log)
{
    /// <summary>A latency counts for this long. An edge on a detour then tries the direct path again.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);

    /// <summary>When a viewer leaves after this time without an answer, the origin has failed, whatever <c>origin-timeout</c> says.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>A path that takes no connection is tried again sooner, because the request can still take a detour.</summary>
    private static readonly TimeSpan ConnectPause = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly DeadPaths _dead = new();
    private readonly DeadPaths _hung = new();       // for cached reads alone, whether the origin takes connections or not
    private readonly Chooser<string> _chooser = new(random);
    private readonly Dictionary<string, (TimeSpan Latency, TimeSpan At)> _fastest = [];
    private readonly Buckets _buckets = new(settings.Buckets);
    private readonly WarningLimit _warnings = new(TimeSpan.FromSeconds(5), time);

    /// <summary>Null in a single edge, which has no detours.</summary>
    public PathChecks? PathChecks { get; init; }

    private TimeSpan Now => time.GetElapsedTime(0);

    public static bool IsCachedRead(OutgoingRequest request, Behavior behavior) => request.MayRepeat && behavior.Cache.IsCached;

    /// <summary>The fastest recent answer of each origin, in milliseconds. Slower answers show the origin's work rather than the path.</summary>
    public Dictionary<string, double> Latencies()
    {
        lock (_gate)
            return _fastest.Where(origin => Now - origin.Value.At < Memory).ToDictionary(origin => origin.Key, origin => Math.Round(origin.Value.Latency.TotalMilliseconds, 1));
    }

    /// <summary>The same for the fastest of some origins. Null if none has answered recently.</summary>
    public double? LatencyOf(IReadOnlyList<string> origins)
    {
        var (least, now) = ((double?)null, Now);
        lock (_gate)
        {
            for (var i = 0; i < origins.Count; i++)
            {
                if (_fastest.TryGetValue(origins[i], out var known) && now - known.At < Memory)
                    least = Math.Min(least ?? double.MaxValue, known.Latency.TotalMilliseconds);
            }
        }

        return least;
    }

    /// <inheritdoc cref="Peers.EdgeReport.DeadPaths"/>
    public string[] Unreachable() => _dead.All(Now);

    /// <summary>The last request to each of these origins has got no answer.</summary>
    public bool AreDoubtful(IReadOnlyList<string> origins) => origins.All(_dead.HasMissed);

    /// <summary>None of these origins answers this edge at the moment.</summary>
    public bool AreUnreachable(IReadOnlyList<string> origins) => origins.All(origin => _dead.Contains(origin, Now));

    /// <inheritdoc cref="Peers.EdgeReport.HungPaths"/>
    public string[] Hung() => _hung.All(Now);

    /// <summary>A cached read would get no answer from any of these origins at the moment.</summary>
    public bool FailCachedReads(IReadOnlyList<string> origins) =>
        origins.All(origin => _dead.Contains(origin, Now) || _hung.Contains(origin, Now));

    /// <summary>A request that changes something, or that has a body, goes to another origin only if none of it was sent.</summary>
    public async Task<HttpResponseMessage> SendAsync(OutgoingRequest request, Visit visit, CancellationToken cancellation)
    {
        var behavior = visit.Route.Behavior;
        var mayRepeat = request.MayRepeat;
        List<string> left = [.. mayRepeat ? behavior.Servers : ServersForChanges(behavior)];
        var sticky = visit.Viewer.StickyOrigin is { } position ? behavior.Servers.ElementAtOrDefault(position) : null;
        var staysSticky = false;        // one error or late answer must not end the viewer's session
        var hasTimedOut = false;
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var origin = behavior.Servers is [var only] ? only : Best(left, behavior, mayRepeat, sticky);
            left.Remove(origin);
            staysSticky |= origin == sticky;
            var isLast = !mayRepeat || left.Count == 0;
            try
            {
                var response = await AskAsync(origin, request, visit, cancellation);
                if (isLast || !behavior.FailOverOn.Contains((int)response.StatusCode))
                {
                    if (behavior.IsSticky && !staysSticky)
                        visit.NewStickyOrigin = behavior.Servers.ToList().IndexOf(origin);
                    return OriginAnswer.Adapt(response, request.Method, origin, visit);
                }

                response.Dispose();
            }
            catch (Exception e) when (left.Count > 0 && MayAskNext(e))
            {
                hasTimedOut |= e is OriginTimeoutException;
                if (origin == sticky && Blame.IsUnreached(e))
                    staysSticky = false;
            }
            catch (Exception e) when (hasTimedOut && !Blame.IsBudgetSpent(e))
            {
                throw new OriginTimeoutException();
            }
        }

        bool MayAskNext(Exception error) =>
            mayRepeat ? error is HttpRequestException or IOException or OperationCanceledException : Blame.IsUnsent(error, request);
    }

    /// <summary>Logs one line in five seconds, however many requests fail.</summary>
    public void Warn(string subject, string reason)
    {
        if (_warnings.TryTake())
            log.LogWarning("{Subject} failed: {Reason}", subject, reason);
    }

    /// <summary>A bucket as second origin would answer 405, which hides that the first one is down.</summary>
    private static IEnumerable<string> ServersForChanges(Behavior behavior) =>
        behavior.Origins.Union(behavior.SecondOrigins.Where(origin => !OriginAddress.IsBucket(origin)));

    /// <summary>An origin that has failed often comes last. For a change, it still comes before the second origins.</summary>
    /// <param name="sticky">Goes before the others of its rank.</param>
    private string Best(List<string> left, Behavior behavior, bool mayRepeat, string? sticky)
    {
        lock (_gate)
        {
            var best = left.GroupBy(RankOf).MinBy(rank => rank.Key)!;
            return _chooser.Choose(sticky is not null && best.Contains(sticky) ? [sticky] : [.. best], Now);
        }

        (bool, bool) RankOf(string origin)
        {
            var (isOut, isSecond) = (_chooser.IsOut(origin, Now), !behavior.Origins.Contains(origin));
            return mayRepeat ? (isOut, isSecond) : (isSecond, isOut);
        }
    }

    private async Task<HttpResponseMessage> AskAsync(string origin, OutgoingRequest request, Visit visit, CancellationToken cancellation)
    {
        var (behavior, began, isBucket) = (visit.Route.Behavior, Now, OriginAddress.IsBucket(origin));
        var chooser = behavior.Servers.Count > 1 ? _chooser : null;
        var hung = IsCachedRead(request, behavior) ? _hung : null;
        if (isBucket && Buckets.Refusal(request.Method, visit.OriginPath) is { } refusal)
        {
            Cancelled();
            return refusal;
        }

        // An upload takes its time.
        using var limit = new CancellationTokenSource(request.Content is null ? behavior.OriginTimeout : Timeout.InfiniteTimeSpan, time);
        using var link = cancellation.UnsafeRegister(static limit => ((CancellationTokenSource)limit!).Cancel(), limit);
        Uri? server = null;
        try
        {
            var message = isBucket
                ? await _buckets.SignAsync(request, origin, visit.OriginPath, limit.Token)
                : For(origin, request, visit);
            server = message.RequestUri;
            _dead.Tried(origin, began);
            hung?.Tried(origin, began);
            var response = await send(message, origin, limit.Token);
            _dead.Answered(origin);
            hung?.Answered(origin);
            if ((int)response.StatusCode is >= 502 and <= 504)
                Failed($"status {(int)response.StatusCode}");
            else
                Answered(origin, Now - began, chooser);
            if (isBucket && (int)response.StatusCode is 301 or 307 or 400 or 403)
                Warn($"origin {origin}",
                    $"status {(int)response.StatusCode}: check its region, its credentials and the right s3:ListBucket");
            return isBucket ? Buckets.Adapt(response) : response;
        }
        catch (Exception e) when (!Blame.IsOnOrigin(e, request, Now - began)
            || (cancellation.IsCancellationRequested && (request.Content is not null || Now - began < Patience)))
        {
            Cancelled();
            throw;
        }
        catch (Exception e)
        {
            Failed(limit.IsCancellationRequested
                ? $"no answer within {(Now - began).TotalSeconds:0.#} s"
                : Blame.Describe(e, isWrite: !request.MayRepeat));
            if (!Blame.IsBudgetSpent(e))
                JudgePath(e);
            if (limit.IsCancellationRequested && !cancellation.IsCancellationRequested)
                throw new OriginTimeoutException();
            throw;
        }

        // A slow page, a long poll and a reset by the origin look like a dead path. A new connection tells them apart.
        // It cannot show a hung proxy or a wrong MTU. So cached reads, which lose little abroad, go by their time-outs alone.
        void JudgePath(Exception error)
        {
            var pause = limit.IsCancellationRequested ? Memory : ConnectPause;
            var isSilent = limit.IsCancellationRequested || (request.MayRepeat && Blame.IsCut(error));
            if (limit.IsCancellationRequested && hung is not null)
                Missed(hung, origin, pause);
            if (Blame.IsUnreached(error))
                Missed(_dead, origin, pause);
            else if (isSilent && server is not null)
                CheckPath(origin, server, pause);
        }

        void Cancelled()
        {
            lock (_gate)
                chooser?.Cancelled(origin);
        }

        // A failure counts as a time-out, so that quick errors attract no requests.
        void Failed(string reason)
        {
            lock (_gate)
                chooser?.Failed(origin, behavior.OriginTimeout, Now);
            Warn($"origin {origin}", reason);
        }
    }

    private HttpRequestMessage For(string server, OutgoingRequest request, Visit visit)
    {
        var message = request.To(server + visit.OriginTarget);
        message.Headers.TryAddWithoutValidation("CDN-Loop", loopMark);
        visit.Viewer.Introduce(message, visit.Route.Behavior.OriginHost);
        foreach (var (header, method) in visit.MethodOverrides)
            message.Headers.TryAddWithoutValidation(header, method);
        visit.Route.Behavior.OriginHeaders.Apply(message);
        return message;
    }

    private void CheckPath(string origin, Uri server, TimeSpan pause) => PathChecks?.Start(server, works =>
    {
        if (works)
            _dead.Answered(origin);
        else
            Missed(_dead, origin, pause);
    });

    /// <summary>Other regions take their detours by the latencies of this edge, so it reports none for a dead path.</summary>
    private void Missed(DeadPaths paths, string origin, TimeSpan pause)
    {
        paths.Missed(origin, Now, pause);
        lock (_gate)
        {
            if (paths.Contains(origin, Now))
                _fastest.Remove(origin);
        }
    }

    private void Answered(string origin, TimeSpan latency, Chooser<string>? chooser)
    {
        var now = Now;
        lock (_gate)
        {
            chooser?.Answered(origin, latency, now);
            if (!_fastest.TryGetValue(origin, out var known) || latency < known.Latency || now - known.At >= Memory)
                _fastest[origin] = (latency, now);
        }
    }
}
