using System.Net;
using Actors.Edge.Following;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.HttpCache.Values;
using Actors.Regions;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Fetching;

/// <summary>Sends requests to origins: to the nearest one that works, and then to the second origin.</summary>
internal sealed class Origins(NetworkNode node, Follower follower, Random random)
{
    /// <summary>A latency counts for this long. An edge on a detour then tries the direct path again.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);

    /// <summary>When a viewer leaves after this time without an answer, the origin has failed, whatever <c>origin-timeout</c> says.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Chooser<string> _chooser = new(random);
    private readonly Dictionary<string, (TimeSpan Latency, TimeSpan At)> _fastest = [];
    private readonly Dictionary<string, Portion> _portions = [];
    private TimeSpan _nextWarning;

    private TimeSpan Now => node.Time.GetElapsedTime(0);

    /// <summary>The fastest recent answer of each origin, in milliseconds. Slower answers show the origin's work rather than the path.</summary>
    public Dictionary<string, double> Latencies()
    {
        lock (_gate)
            return _fastest.Where(origin => Now - origin.Value.At < Memory).ToDictionary(origin => origin.Key, origin => Math.Round(origin.Value.Latency.TotalMilliseconds, 1));
    }

    public Task RenewPortionsAsync() => Task.WhenAll(follower.Sites.Budgeted.Select(origin => PortionOf(origin).RenewAsync()));

    /// <summary>A request that changes something, or that has a body, is sent only once.</summary>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, Visit visit, bool isFetch, CancellationToken cancellation)
    {
        var behavior = visit.Route.Behavior;
        var mayRepeat = Invalidation.IsSafe(request.Method.Method) && (request.Content is null || request.Content.Headers.ContentLength == 0);
        List<string> left = [.. behavior.Origins.Union(mayRepeat ? behavior.SecondOrigins : [])];
        var hasTimedOut = false;
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var origin = TakeBest(left, behavior);
            var isLast = !mayRepeat || left.Count == 0;
            try
            {
                var response = await AskAsync(origin, request, visit, cancellation);
                if (isLast || !behavior.FailOverOn.Contains((int)response.StatusCode))
                    return Accept(OriginAnswer.Adapt(response, request.Method, visit), visit, isFetch);
                response.Dispose();
            }
            catch (Exception e) when (!isLast && e is HttpRequestException or IOException or OperationCanceledException)
            {
                hasTimedOut |= e is OriginTimeoutException;     // the next origin may answer
            }
            catch (Exception e) when (hasTimedOut && e.GetBaseException() is not BudgetSpentException)
            {
                throw new OriginTimeoutException();
            }
        }
    }

    /// <summary>An origin that has failed often comes last, even after the second origins.</summary>
    private string TakeBest(List<string> left, Behavior behavior)
    {
        lock (_gate)
        {
            var best = left.GroupBy(origin => (_chooser.IsOut(origin, Now), !behavior.Origins.Contains(origin))).MinBy(rank => rank.Key)!;
            var chosen = _chooser.Choose([.. best], Now);
            left.Remove(chosen);
            return chosen;
        }
    }

    private async Task<HttpResponseMessage> AskAsync(string origin, HttpRequestMessage request, Visit visit, CancellationToken cancellation)
    {
        var (copy, began, timeout) = (Upstream.Copy(request, origin), Now, visit.Route.Behavior.OriginTimeout);
        copy.Headers.TryAddWithoutValidation("CDN-Loop", node.Settings.LoopMark);
        visit.Viewer.Introduce(copy, visit.Route.Behavior.OriginHost);
        using var limit = new CancellationTokenSource(request.Content is null ? timeout : Timeout.InfiniteTimeSpan, node.Time);      // an upload takes its time
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            var response = await node.Links.SendToOriginAsync(copy, follower.Sites.Budgeted.Contains(origin) ? PortionOf(origin) : null, end.Token);
            if ((int)response.StatusCode is >= 502 and <= 504)
                Failed(origin, timeout, $"status {(int)response.StatusCode}");
            else
                Answered(origin, Now - began);
            return response;
        }
        catch (Exception e) when (!Blame.IsOnOrigin(e, request, Now - began)
            || (cancellation.IsCancellationRequested && (request.Content is not null || Now - began < Patience)))
        {
            lock (_gate)
                _chooser.Cancelled(origin);
            throw;
        }
        catch (Exception e)
        {
            Failed(origin, timeout, end.IsCancellationRequested ? $"no answer within {(Now - began).TotalSeconds:0.#} s" : e.GetBaseException().Message);
            if (limit.IsCancellationRequested)
                throw new OriginTimeoutException();
            throw;
        }
    }

    private void Answered(string origin, TimeSpan latency)
    {
        lock (_gate)
        {
            _chooser.Answered(origin, latency, Now);
            if (!_fastest.TryGetValue(origin, out var known) || latency < known.Latency || Now - known.At >= Memory)
                _fastest[origin] = (latency, Now);
        }
    }

    /// <summary>A failure counts as a time-out, so that quick errors attract no requests.</summary>
    private void Failed(string origin, TimeSpan timeout, string reason)
    {
        lock (_gate)
        {
            _chooser.Failed(origin, timeout, Now);
            if (Now < _nextWarning)
                return;
            _nextWarning = Now + TimeSpan.FromSeconds(5);
        }

        node.Log.LogWarning("origin {Origin} failed: {Reason}", origin, reason);
    }

    /// <summary>Headers and cookies become a part of the key by <c>Vary</c>.</summary>
    private HttpResponseMessage Accept(HttpResponseMessage response, Visit visit, bool isFetch)
    {
        var behavior = visit.Route.Behavior;
        response.Headers.Remove(PeerRequest.Failure);
        foreach (var name in behavior.Headers.Concat(behavior.Cookies is [_, ..] ? ["Cookie"] : []))
            response.Headers.TryAddWithoutValidation("Vary", name);
        if (isFetch && response.StatusCode is HttpStatusCode.OK or HttpStatusCode.NotModified
            && (response.Headers.NonValidated.TryGetValues("ETag", out var version) || response.Content.Headers.NonValidated.TryGetValues("Last-Modified", out version)))
            visit.Route.Log.Fetched(visit.Target, version.ToString(), Now);
        return response;
    }

    private Portion PortionOf(string origin)
    {
        lock (_gate)
            return _portions.TryGetValue(origin, out var portion) ? portion : _portions[origin] = new Portion(origin, node);
    }
}
