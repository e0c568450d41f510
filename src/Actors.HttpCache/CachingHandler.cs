using Actors.HttpCache.Fetching;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.HttpCache;

/// <summary>Answers a request from the store, or gets the answer from its origin: the application's own endpoints or another server.</summary>
internal sealed class CachingHandler(ResponseStore store, Fetches fetches, Parts parts, HttpCacheOptions options)
{
    public Task InvokeAsync(HttpContext context, IFetcher origin)
    {
        var key = origin.Key;
        var stored = store.Find(key, context.Request.Headers);
        return stored is null && store.IsOnDisk(key) ? LoadAsync(context, key, origin) : AnswerAsync(context, key, stored, origin);
    }

    private async Task LoadAsync(HttpContext context, CacheKey key, IFetcher origin) =>
        await AnswerAsync(context, key, await store.LoadAsync(key, context.Request.Headers), origin);

    private Task AnswerAsync(HttpContext context, CacheKey key, StoredResponse? stored, IFetcher origin)
    {
        var request = context.Request;
        var control = CacheControl.OfRequest(request.Headers);
        var needsOwnPage = stored is not null && fetches.IsOnlyForOthers(stored, context, origin);
        if (needsOwnPage)
            stored = null;
        if (MayGetCodedRange(request, key))
        {
            if (stored is null ? fetches.IsCompressedByCache(key, request.Headers) : Compression.IsMade(stored.Headers))
                return SendPlainAsync(context, origin);
            if (stored is not null && IsCodedWithoutRanges(stored.Status, stored.Headers))
                return control.OnlyIfCached ? RefuseAsync(context) : PassAsync(context, key, "bypass", origin);
        }

        var now = options.Clock.Now;
        var isForOrigin = IsForOrigin(context);
        var decision = isForOrigin
            ? Decision.Pass
            : Decisions.For(request.Method, control, FreshnessFor(origin, stored), stored?.StandsInUntil, now);
        switch (decision)
        {
            case Decision.Serve:
                return Responder.SendAsync(context, stored!, new CacheStatus { Left = stored!.Freshness.LeftAt(now) }, now);
            case Decision.ServeAndRefresh:
                fetches.JoinOrStart(context, key, stored!.Vary, stored, mayWait: true, origin, out _)?.Body.Release();
                return Responder.SendAsync(context, stored, new CacheStatus { Left = stored.Freshness.LeftAt(now) }, now);
            case Decision.Validate:
                var isStale = stored!.Freshness.AlwaysValidate || stored.Freshness.LeftAt(now) <= TimeSpan.Zero;
                return FetchAsync(context, key, stored, isStale ? "stale" : "request", mayWait: stored.Freshness.MayBeShared && !control.NoCache, origin);
            case Decision.Fetch when request.Headers.Range.Count > 0 && parts.Find(key, request.Headers) is { } whole
                    && !fetches.IsOnlyForOthers(whole, context, origin)
                    && Decisions.For(request.Method, control, FreshnessFor(origin, whole), null, now) == Decision.Serve:
                return SendPartsAsync(context, key, whole, "partial", origin);
            case Decision.Fetch when request.Headers.Range.Count > 0 && fetches.IsPersonal(key, request.Headers):
                return PassAsync(context, key, "uri-miss", origin);     // a fetch would bring the whole object for nobody
            case Decision.Fetch when needsOwnPage:
                return FetchAsync(context, key, null, "request", mayWait: false, origin);
            case Decision.Fetch when !fetches.IsUnstorable(key, request.Headers):
                return FetchAsync(context, key, null, store.Variants(key).Count > 0 ? "vary-miss" : "uri-miss", mayWait: !control.NoCache, origin);
            case Decision.Refuse:
                return RefuseAsync(context);
            case Decision.Pass when !HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method):
                return PassAsync(context, key, "method", origin);
            default:
                return PassAsync(context, key, HttpMethods.IsHead(request.Method) && !isForOrigin ? "uri-miss" : "bypass", origin);
        }
    }

    private static Task RefuseAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status504GatewayTimeout;
        return context.Response.WriteAsync("The cache has no response that fits, and the request says only-if-cached.\n");
    }

    /// <summary>The origin may have compressed it on the fly. Only the origin knows which bytes a range means then.</summary>
    private static bool IsCodedWithoutRanges(int status, IHeaderDictionary response) =>
        status == StatusCodes.Status200OK && response.ContentEncoding.Count > 0 && response.AcceptRanges != "bytes";

    /// <summary>The request wants a range, and its response may have a coding of the origin or of the cache.</summary>
    private bool MayGetCodedRange(HttpRequest request, CacheKey key) => request.Headers.Range.Count > 0
        && AcceptedCodings.Of(request.Headers.AcceptEncoding) != "identity"
        && options.CompressionFor(options.BehaviorFor(key)) is not CompressionScope.None;

    /// <summary>A range has the origin's bytes, so no variant that a cache has compressed answers it.</summary>
    private Task SendPlainAsync(HttpContext context, IFetcher origin)
    {
        context.Request.Headers.AcceptEncoding = "identity";
        return InvokeAsync(context, origin);
    }

    private CacheKey? Shown(CacheKey key) => options.Edge is null ? key : null;

    private static Freshness? FreshnessFor(IFetcher origin, StoredResponse? stored) =>
        stored?.AskedAt < origin.TrustedFrom ? stored.Freshness with { AlwaysValidate = true } : stored?.Freshness;

    /// <summary>The request has a body, wants another protocol such as WebSocket, or has a condition that only the origin can check.</summary>
    private static bool IsForOrigin(HttpContext context) =>
        context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true
        || (context.Features.Get<IHttpUpgradeFeature>()?.IsUpgradableRequest == true
            && HeaderList.Split(context.Request.Headers.Upgrade).Any(protocol => protocol is not ("h2c" or "h2")))
        || context.Request.Headers.IfMatch.Count > 0
        || context.Request.Headers.IfUnmodifiedSince.Count > 0;

    /// <summary>Shares one fetch with the clients that want the same response at the same time.</summary>
    private async Task FetchAsync(HttpContext context, CacheKey key, StoredResponse? stored, string reason, bool mayWait, IFetcher origin)
    {
        var vary = stored?.Vary ?? (store.Variants(key) is [var newest, ..] ? newest.Vary : VaryKey.Empty);
        mayWait &= !fetches.IsPersonal(key, context.Request.Headers);
        var mayWaitAgain = true;
        while (true)
        {
            if (fetches.JoinOrStart(context, key, vary, stored, mayWait, origin, out var joined) is not { } fetch)
            {
                await InvokeAsync(context, origin);
                return;
            }

            StoredResponse answer;
            try
            {
                var isArriving = joined && fetch.Answer.IsCompleted;
                if (await WaitAsync(context, fetch) is not { } arrived)
                    return;
                answer = arrived;
                if (fetch.Withdrawal is { } withdrawal)
                    await withdrawal;
                if (joined && fetch.IsSharedError && !options.Harmless.AreAllOutsideKey(context.Request.Headers, answer.Headers))
                {
                    mayWait = false;
                    continue;
                }

                if (joined && fetches.IsOnlyForOthers(answer, context, origin))
                {
                    mayWait = false;
                    continue;
                }

                if (joined && !(fetch.MayJoin && answer.Vary.Matches(context.Request.Headers) && answer.AskedAt >= origin.TrustedFrom))
                {
                    // The response is for other requests, or outdated. This client waits again only if the next one can be for it.
                    vary = answer.Vary;
                    mayWait = fetch.MayJoin || fetch.IsOutdated;
                    if (fetch.IsPersonal && mayWaitAgain && options.Harmless.AreAllOf(context.Request.Headers))
                        (mayWait, mayWaitAgain) = (true, false);
                    if (!fetches.IsUnstorable(key, context.Request.Headers))
                        continue;
                }
                else if (MayGetCodedRange(context.Request, key) && Compression.IsMade(answer.Headers))
                {
                    fetches.RememberCompressed(key, context.Request.Headers);
                    break;
                }
                else if (MayGetCodedRange(context.Request, key) && fetch.IsStored && IsCodedWithoutRanges(answer.Status, answer.Headers))
                {
                    await PassAsync(context, key, reason, origin);
                    return;
                }
                else if (await IsBestSentFromAsync(fetch, answer, context))
                {
                    var now = options.Clock.Now;
                    var status = new CacheStatus(isArriving ? null : reason)
                    {
                        Key = Shown(key),
                        OriginStatus = isArriving ? null : fetch.OriginStatus,
                        Stored = !isArriving && fetch.IsStored,
                        Collapsed = joined && !isArriving,
                        Left = fetch.IsStored ? answer.Freshness.LeftAt(now) : null,
                        PersonalHeader = joined ? null : fetch.PersonalHeader,
                    };
                    if (status.PersonalHeader is { } personal)
                        origin.ReportPersonal(personal);
                    await Responder.SendAsync(context, answer, status, now, range => SendAsync(context, key, answer, range, origin));
                    return;
                }
            }
            catch (UnclearConfirmationException)
            {
                continue;
            }
            catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
            {
                return;
            }
            finally
            {
                fetch.Body.Release();
            }

            if (!fetch.MayJoin || !answer.Vary.Matches(context.Request.Headers) || !parts.CanFetch(answer))
            {
                await PassAsync(context, key, reason, origin);
                return;
            }

            fetches.StoreWithoutBody(fetch, answer);
            await SendPartsAsync(context, key, answer, reason, origin);
            return;
        }

        await SendPlainAsync(context, origin);
    }

    /// <summary>Waits for the headers of a response. Null if too many clients wait already.</summary>
    private async Task<StoredResponse?> WaitAsync(HttpContext context, Fetch fetch)
    {
        try
        {
            if (Interlocked.Increment(ref fetch.Waiting) <= options.MaxWaiting || fetch.Answer.IsCompleted)
                return await fetch.Answer.WaitAsync(context.RequestAborted);
        }
        finally
        {
            Interlocked.Decrement(ref fetch.Waiting);
        }

        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        context.Response.Headers.RetryAfter = "1";
        await context.Response.WriteAsync("Too many clients wait for this response already.\n");
        return null;
    }

    /// <summary>The client gets what this fetch brings. Otherwise it wants a part that would take long to arrive, or that is not kept.</summary>
    private static async Task<bool> IsBestSentFromAsync(Fetch fetch, StoredResponse answer, HttpContext context)
    {
        var body = fetch.Body;
        if (context.Request.Headers.Range.Count == 0 || answer.Status != StatusCodes.Status200OK || answer.Body != body)
            return true;
        if (answer.Headers.ContentLength is null)
            await body.WaitForLengthAsync(context.RequestAborted);
        if (answer.ContentLength is not { } size)
            return false;
        return Responder.Ranges(context.Request, answer, size) switch
        {
            null or [] => true,

            // Players begin so. A second request would spend a link that works only once.
            [{ From: 0 }] when !fetch.MayJoin && answer.Headers.ContentLength is not null => true,
            [var first, ..] => body.IsKept && first.From < body.Length + Parts.Far,
        };
    }

    /// <summary>Sends what a fetch brings. A client that falls behind gets the rest by itself.</summary>
    private async Task SendAsync(HttpContext context, CacheKey key, StoredResponse answer, ByteRange range, IFetcher origin)
    {
        try
        {
            await Responder.SendAsync(context, answer.Body, range);
        }
        catch (LeftBehindException client) when (parts.CanFetch(answer))
        {
            await parts.SendAsync(context, key, answer, new ByteRange(client.Position, range.End - client.Position), origin);
        }
    }

    /// <summary>Answers a request for a range of a large object. If the origin does not send parts, its own answer has to do.</summary>
    private async Task SendPartsAsync(HttpContext context, CacheKey key, StoredResponse whole, string reason, IFetcher origin)
    {
        if (Responder.Ranges(context.Request, whole, whole.Headers.ContentLength!.Value) is [var first, ..])
        {
            using var part = await parts.BeginAsync(context, key, whole, first, origin);
            if (part.Body is not null)
            {
                var now = options.Clock.Now;
                var status = part.Fetch is null
                    ? new CacheStatus { Left = whole.Freshness.LeftAt(now) }
                    : new CacheStatus(reason) { Key = Shown(key) };
                await Responder.SendAsync(context, whole, status, now,
                    range => parts.SendAsync(context, key, whole, range, origin, range == first ? part : null));
                return;
            }
        }

        await PassAsync(context, key, reason, origin);
    }

    private Task PassAsync(HttpContext context, CacheKey key, string reason, IFetcher origin)
    {
        // Before the client sees that its change succeeded, so that its next request gets the new state.
        context.Response.OnStarting(async () =>
        {
            foreach (var outdated in Invalidation.By(context.Request.Method, key, context.Response.StatusCode, context.Response.Headers))
            {
                fetches.Invalidate(outdated);
                await origin.ReportOutdatedAsync(outdated);
            }

            await store.SyncAsync();
            if (context.Response.StatusCode != StatusCodes.Status101SwitchingProtocols)
                context.Response.Headers.Append("Cache-Status", new CacheStatus(reason) { Key = Shown(key) }.ToString());
        });
        return origin.PassAsync(context);
    }
}
