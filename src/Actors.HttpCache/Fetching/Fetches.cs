using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Fetching;

/// <summary>The fetches under way. Simultaneous requests for one response share a fetch.</summary>
internal sealed class Fetches(ResponseStore store, HttpCacheOptions options)
{
    /// <summary>For this long, requests for a response that could not be stored do not wait for each other.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);
    private const int MaxRemembered = 10_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<CacheKey, List<Fetch>> _running = [];
    private readonly Dictionary<(CacheKey, string? Site), DateTimeOffset> _unstorable = [];
    private readonly Dictionary<CacheKey, DateTimeOffset> _personal = [];
    private readonly Dictionary<(CacheKey, string Codings), DateTimeOffset> _compressed = [];
    private readonly List<IReadOnlyList<PurgeTarget>> _purging = [];

    /// <summary>Of the URLs that are fetched or stored at the moment.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _running.Count;
        }
    }

    /// <summary>The last response for this key could not be stored.</summary>
    public bool IsUnstorable(CacheKey key, IHeaderDictionary request)
    {
        lock (_gate)
            return _unstorable.TryGetValue((key, request[VaryKey.Site]), out var until) && options.Clock.Now < until;
    }

    /// <summary>The request will probably get a response of its own, so it need not wait for that of another client.</summary>
    public bool IsPersonal(CacheKey key, IHeaderDictionary request)
    {
        lock (_gate)
            return _personal.TryGetValue(key, out var until) && options.Clock.Now < until && !options.Harmless.AreAllOf(request);
    }

    /// <summary>The copy is a page for strangers, and the origin may know this client. The copy stays for the others.</summary>
    public bool IsOnlyForOthers(StoredResponse copy, HttpContext client, IFetcher origin) => copy.Freshness.IsPageForStrangers
        && (origin.KnowsUser(client) || !options.Harmless.AreAllOutsideKey(client.Request.Headers, copy.Headers));

    /// <summary>The origin has lately had none of the request's codings, so that a cache has compressed its response.</summary>
    public bool IsCompressedByCache(CacheKey key, IHeaderDictionary request)
    {
        lock (_gate)
            return _compressed.TryGetValue((key, AcceptedCodings.Of(request.AcceptEncoding)), out var until) && options.Clock.Now < until;
    }

    /// <summary>For <see cref="IsCompressedByCache"/>. A large variant is not stored when a range is all that its client wants.</summary>
    public void RememberCompressed(CacheKey key, IHeaderDictionary request) =>
        Remember(_compressed, (key, AcceptedCodings.Of(request.AcceptEncoding)));

    /// <summary>A fetch that will answer the client, held for it: the caller releases the fetch's body. Null if a new response was stored in the meantime.</summary>
    /// <param name="vary">Which requests the response is expected to fit.</param>
    /// <param name="stored">What the origin is asked to confirm.</param>
    /// <param name="mayWait">The client may share a fetch that began before its request.</param>
    /// <param name="part">What to get in place of the whole object.</param>
    public Fetch? JoinOrStart(
        HttpContext client, CacheKey key, VaryKey vary, StoredResponse? stored, bool mayWait, IFetcher origin,
        out bool joined, Part? part = null)
    {
        Fetch fetch;
        var now = options.Clock.Now;
        var (tier, trustedFrom) = (origin.Tier, origin.TrustedFrom);
        lock (_gate)
        {
            joined = false;
            var running = _running.GetValueOrDefault(key, []);
            foreach (var other in running)
            {
                if (other.Tier < tier || other.AskedAt < trustedFrom)
                    continue;
                if (!mayWait || !other.MayJoinAt(now) || !other.Vary.Matches(client.Request.Headers) || !other.Body.TryHold())
                    continue;
                joined = true;
                return other;
            }

            if (mayWait && store.Find(key, client.Request.Headers) is { } newer && !ReferenceEquals(newer, stored))
                return null;
            if (stored is not null && !IsStillStored(key, stored))
                stored = null;
            fetch = new Fetch(key, vary.With(client.Request.Headers), store, options.Cancel, mayWait)
            {
                AskedAt = options.TimeProvider.GetTimestamp(),
                Tier = tier,
                TrustedFrom = trustedFrom,
                IsOfPart = part is not null,
            };
            fetch.Body.TryHold();
            running.Add(fetch);
            _running[key] = running;
        }

        Start(fetch, client, stored, part, origin);
        return fetch;
    }

    /// <summary>Removes the stored responses of a key, and keeps those from being stored that were requested before.</summary>
    /// <returns>Whether there was anything to remove.</returns>
    public bool Invalidate(CacheKey key)
    {
        lock (_gate)
        {
            foreach (var fetch in _running.GetValueOrDefault(key, []))
                fetch.Outdate();
            return store.Remove(key.OfParts()) | store.Remove(key);
        }
    }

    /// <summary>The same for what a purge names. The tags of a response that has not begun are unknown, so that it is not stored either.</summary>
    /// <param name="staleFrom">If given, responses in memory stay and are stale from then on.</param>
    /// <returns>The number of URLs that had stored responses.</returns>
    public int Purge(IReadOnlyList<PurgeTarget> targets, DateTimeOffset? staleFrom)
    {
        lock (_gate)
        {
            foreach (var fetch in _running.Values.SelectMany(running => running))
            {
                var headers = fetch.Answer.IsCompletedSuccessfully ? fetch.Answer.Result.Headers : null;
                if (targets.Any(target => target.Matches(fetch.Key, headers)))
                    fetch.Outdate();
            }

            _purging.Add(targets);
        }

        // Without the lock, so that misses do not wait while the store is searched.
        try
        {
            return store.Purge(targets, staleFrom);
        }
        finally
        {
            lock (_gate)
                _purging.Remove(targets);
        }
    }

    /// <summary>A purged response must not come back because the origin confirms it or fails.</summary>
    private bool IsStillStored(CacheKey key, StoredResponse stored)
    {
        lock (_gate)
        {
            return !_purging.Exists(targets => targets.Any(target => target.Matches(key, stored.Headers)))
                && store.Variants(key).Any(variant => variant.Body == stored.Body);
        }
    }

    private void Start(Fetch fetch, HttpContext client, StoredResponse? stored, Part? part, IFetcher origin)
    {
        var behavior = options.BehaviorFor(fetch.Key);
        var compresses = options.CompressionFor(behavior);

        // A variant that was stored for other requests may be the answer to this one too, unless an edge or the coding made it a variant.
        StoredResponse[] known = stored is not null ? [stored]
            : compresses is not CompressionScope.None || behavior is { AddsVariants: true } ? []
            : [.. store.Variants(fetch.Key).Where(MayBeConfirmed)];
        var request = new FetchRequest(client.Request.Headers, stored, known, part)
        {
            Began = options.TimeProvider.GetUtcNow(),
            Compresses = compresses,
            Harmless = options.Harmless,
            CompressesPassing = origin.CompressesPassing && client.Request.Headers.Range.Count == 0,
        };
        var response = new FetchResponse(fetch.Body, fetch.Abort, begun => OnHeaders(fetch, request, begun, origin));
        var send = origin.Prepare(client, request.RequestHeaders, response);
        options.Begin(RunAsync);

        // The files of two users can have the same tag, because many servers make it from the size and the time.
        bool MayBeConfirmed(StoredResponse variant) => variant.Vary.IsOfSameUser(client.Request.Headers)
            && !IsOnlyForOthers(variant, client, origin)
            && variant.Headers["ETag"].Count > 0 && !variant.Body.IsGone && IsStillStored(fetch.Key, variant);

        async Task RunAsync()
        {
            var isReported = false;
            try
            {
                await send();
                fetch.Abort.Token.ThrowIfCancellationRequested();
                await response.EndAsync();
                var answer = await fetch.Answer;
                if (fetch.Withdrawal is { } withdrawal)
                    await withdrawal;
                if (fetch.IsStored && answer.Body == fetch.Body)
                {
                    if (fetch.Body.IsKept)
                        Store(fetch, answer);
                    else
                        RememberUnstorable(fetch.Key, request, isReplaced: true);
                }

                fetch.Body.Complete();
                if (!fetch.IsStored || !answer.Body.IsComplete)
                    return;
                isReported = part is null && IsFresh(answer) && answer.Status == StatusCodes.Status200OK;
                if (isReported)
                    origin.ReportStored(answer);
                await store.SaveAsync(fetch.Key, answer, () => !fetch.IsOutdated);
            }
#pragma warning disable CA1031 // Whatever goes wrong is the answer of each client that waits.
            catch (Exception error)
#pragma warning restore CA1031
            {
                if (!fetch.Answer.IsCompleted)
                    TryStandIn(fetch, stored, status: null, TimeSpan.Zero);
                fetch.Fail(error);
            }
            finally
            {
                Forget(fetch);
                response.Dispose();
                await response.RunCompletedAsync();
                if (part is null && !isReported && OutdatesCopies(fetch))
                    await (fetch.Withdrawal ?? origin.ReportOutdatedAsync(fetch.Key));
            }
        }
    }

    /// <summary>Decides what the clients get, now that the origin's status and headers are known.</summary>
    /// <returns>The coding in which the body is to be stored; null for that of the origin.</returns>
    private string? OnHeaders(Fetch fetch, FetchRequest request, FetchResponse response, IFetcher origin)
    {
        var (part, status) = (request.Part, response.StatusCode);
        request.NoteUserOf(response);
        var now = options.TimeProvider.GetUtcNow();     // to compare with the origin's dates
        var headers = EndToEnd.Copy(response.Headers);
        if (HttpDate.Parse(headers["Date"]) is null)
            headers["Date"] = now.ToString("r");
        if (status == StatusCodes.Status304NotModified && request.Known.Length > 0)
        {
            OnConfirmed(fetch, request, Validators.Confirmed(request.Known, headers)?.Confirmed(headers, request.RequestHeaders, request.Began, now));
            return null;
        }

        // If the origin gives no proper answer, asking again for each client that waits would help nobody.
        var isOwnError = response.IsOwnError;
        if (IsFailure(status) && TryStandIn(fetch, request.Stored, status, isOwnError ? options.StaleIfUnreachable : TimeSpan.Zero))
            return null;
        if (status == StatusCodes.Status304NotModified)
            (status, headers, isOwnError) = (StatusCodes.Status502BadGateway, [], true); // it was not asked to confirm anything

        var stated = Freshness.Of(status, headers, request.Began, now);
        var freshness = options.Adjust(fetch.Key, status, stated, request.IsPersonalOutsideKey(headers));
        fetch.Body.Expected = headers.ContentLength;
        var fits = (headers.ContentLength ?? 0) <= store.MaxObjectBytes;

        // A part may be stored if the whole object may.
        var statusOfWhole = part?.IsIn(status, headers) == true ? StatusCodes.Status200OK : status;
        var isStorable = (part is null || statusOfWhole != status) && Storability.Allows(request.RequestHeaders, statusOfWhole, headers, freshness);
        if (!isOwnError)
        {
            isStorable &= !NotePersonal(fetch, request, headers, isStorable, freshness);
            if (fetch.IsPersonal && Storability.AllowsForAnybody(statusOfWhole, headers, freshness))
                fetch.PersonalHeader = options.Harmless.PersonalOutsideKey(request.RequestHeaders, headers);
            if (!isStorable || !fits)
                fetch.Body.StopKeeping();
            fetch.IsSharedError = !isStorable && part is null && MayShareError(fetch, request, status, headers, now);
            if (fetch.IsSharedError)
            {
                if (!IsFailure(status) && !fetch.IsPersonal)
                    store.Remove(fetch.Key);
            }
            else if (!isStorable && !fetch.IsPersonal && !Storability.AllowsForAnybody(statusOfWhole, headers, freshness))
                RememberUnstorable(fetch.Key, request, isReplaced: !IsFailure(status));
            else if (!fits && !fetch.IsPersonal)
                store.Remove(fetch.Key); // what is stored is older
        }

        var coding = request.ChooseCoding(status, headers, isStorable);
        var answer = new StoredResponse(status, headers, fetch.Body, VaryKey.Of(headers, request.RequestHeaders), freshness) { AskedAt = fetch.AskedAt };
        var isWanted = part is not null || request.Stored is not null || headers.ContentLength > options.MaxObjectBytes
            || !response.IsKeptElsewhere;
        var hadFreshCopy = part is null && request.Stored is { } old && IsFresh(old);
        if (hadFreshCopy && TellsOfObject(fetch, status))
            fetch.Withdrawal = origin.ReportOutdatedAsync(fetch.Key);
        fetch.Reply(answer, status, isStorable && fits && isWanted,
            mayJoin: isOwnError || fetch.IsSharedError || (isStorable && (freshness.MayBeShared || part is not null)));
        return coding;
    }

    /// <param name="confirmed">Null if the origin did not say which of several responses it means.</param>
    private void OnConfirmed(Fetch fetch, FetchRequest request, StoredResponse? confirmed)
    {
        if (confirmed is null)
        {
            store.Remove(fetch.Key);
            fetch.Fail(new UnclearConfirmationException());
            return;
        }

        var freshness = options.Adjust(fetch.Key, confirmed.Status, confirmed.Freshness, request.IsPersonalOutsideKey(confirmed.Headers));
        confirmed = confirmed with { Freshness = freshness, AskedAt = fetch.AskedAt };

        // The newer headers may be for one client only, such as a cookie.
        var isStorable = Storability.Allows(request.RequestHeaders, confirmed.Status, confirmed.Headers, confirmed.Freshness);
        isStorable &= !NotePersonal(fetch, request, confirmed.Headers, isStorable, confirmed.Freshness);
        if (isStorable)
            Store(fetch, confirmed);
        else if (!fetch.IsPersonal && !confirmed.Headers.ContainsKey("Set-Cookie"))
            RememberUnstorable(fetch.Key, request, isReplaced: true);
        fetch.Reply(confirmed, StatusCodes.Status304NotModified, isStorable, mayJoin: isStorable && confirmed.Freshness.MayBeShared);
    }

    /// <summary>Sets and returns <see cref="Fetch.IsPersonal"/>.</summary>
    private bool NotePersonal(Fetch fetch, FetchRequest request, IHeaderDictionary response, bool isStorable, Freshness freshness)
    {
        // A private page with Vary: Cookie says nothing about the other variants either.
        var isForAnybody = freshness.IsForAnybody && !request.ForbidsSharing;
        fetch.IsPersonal = isStorable ? !isForAnybody && request.IsPersonalOutsideKey(response) : request.IsPersonal;
        if (fetch.IsPersonal)
            Remember(_personal, fetch.Key);
        return fetch.IsPersonal;
    }

    /// <summary>Whether the clients that wait would have shared a 200 with the same headers.</summary>
    private bool MayShareError(Fetch fetch, FetchRequest request, int status, HeaderDictionary headers, DateTimeOffset now)
    {
        const int Ok = StatusCodes.Status200OK;
        if (status is not (StatusCodes.Status403Forbidden or >= 500) || request.IsPersonalOutsideKey(headers))
            return false;
        var freshness = options.Adjust(fetch.Key, Ok, Freshness.Of(Ok, headers, request.Began, now));

        // An error seldom states a lifetime. The stale copy shows that of a 200.
        if (!freshness.IsExplicit && request.Stored is { Freshness.MayBeShared: true } stored)
            freshness = freshness with { Lifetime = stored.Freshness.Lifetime };
        return freshness.MayBeShared && Storability.Allows(request.RequestHeaders, Ok, headers, freshness);
    }

    private static bool OutdatesCopies(Fetch fetch) => fetch.OriginStatus switch
    {
        null => false,
        StatusCodes.Status304NotModified when fetch.IsStored => false,
        { } status => TellsOfObject(fetch, status),
    };

    private static bool TellsOfObject(Fetch fetch, int status) => !IsFailure(status) && !fetch.IsPersonal;

    private bool IsFresh(StoredResponse copy) => !copy.Freshness.AlwaysValidate && copy.Freshness.LeftAt(options.Clock.Now) > TimeSpan.Zero;

    /// <summary>The status tells of the origin's condition, and not of the object.</summary>
    private static bool IsFailure(int status) => status is 408 or 429 or >= 500;

    /// <summary>A stale response answers in place of an error, if that is allowed, and the origin gets a pause.</summary>
    private bool TryStandIn(Fetch fetch, StoredResponse? stored, int? status, TimeSpan unlessStated)
    {
        var now = options.Clock.Now;
        var left = stored?.Freshness.RefreshLeftAt(now) ?? TimeSpan.Zero;
        if (status is null or 500 or 502 or 503 or 504 && stored?.Freshness.StandInLeftAt(now, unlessStated) is { } ifError && ifError > left)
            left = ifError;
        if (left <= TimeSpan.Zero || stored!.AskedAt < fetch.TrustedFrom)
            return false;
        var answer = stored with { StandsInUntil = now + (left < Decisions.Pause ? left : Decisions.Pause) };
        Store(fetch, answer);
        fetch.Reply(answer, status, isStored: false, mayJoin: true);
        return true;
    }

    /// <summary>Stores what is known about an object of which only parts are stored.</summary>
    public void StoreWithoutBody(Fetch fetch, StoredResponse response)
    {
        var key = fetch.Key.OfParts();
        var empty = store.CreateBody(key, () => { });
        empty.Complete();
        lock (_gate)
        {
            if (!fetch.IsOutdated)
                store.Put(key, response with { Body = empty });
        }
    }

    private void Store(Fetch fetch, StoredResponse response)
    {
        lock (_gate)
        {
            if (!fetch.IsOutdated)
                store.Put(fetch.Key, response);
        }
    }

    private void Forget(Fetch fetch)
    {
        lock (_gate)
        {
            var running = _running[fetch.Key];
            running.Remove(fetch);
            if (running.Count == 0)
                _running.Remove(fetch.Key);
        }
    }

    /// <param name="isReplaced">The new response takes the place of the stored ones, although it is not stored itself.</param>
    private void RememberUnstorable(CacheKey key, FetchRequest request, bool isReplaced)
    {
        // A host or scheme that only redirects must not disturb the others.
        string? site = request.RequestHeaders[VaryKey.Site];
        lock (_gate)
        {
            if (isReplaced && (site is null || request.Stored is not null))
                store.Remove(key);
            Remember(_unstorable, (key, site));
        }
    }

    private void Remember<T>(Dictionary<T, DateTimeOffset> keys, T key) where T : notnull
    {
        lock (_gate)
        {
            if (keys.Count >= MaxRemembered)
                keys.Clear();
            keys[key] = options.Clock.Now + Memory;
        }
    }
}
