using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;

namespace Actors.HttpCache.Fetching;

/// <summary>One request to the origin and the clients that wait for its response.</summary>
internal sealed class Fetch
{
    private readonly TaskCompletionSource<StoredResponse> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Fetch(CacheKey key, VaryKey vary, ResponseStore store, Action<CancellationTokenSource> cancel, bool mayJoin)
    {
        Key = key;
        Vary = vary;
        MayJoin = mayJoin;
        Body = store.CreateBody(key, () => cancel(Abort));
    }

    public CacheKey Key { get; }
    public Body Body { get; }
    public CancellationTokenSource Abort { get; } = new();

    /// <summary>Which requests the response will fit: a guess from earlier responses until its headers arrive.</summary>
    public VaryKey Vary { get; private set; }

    /// <summary>Clients that did not start this fetch may use its response.</summary>
    public bool MayJoin { get => field && !IsOutdated; private set; }

    /// <summary>The timestamp at which the fetch began; or that of the stored response that stands in for its answer.</summary>
    public long AskedAt { get => Answer.IsCompletedSuccessfully ? Answer.Result.AskedAt : field; init; }

    /// <inheritdoc cref="IFetcher.Tier"/>
    public int Tier { get; init; }

    /// <inheritdoc cref="IFetcher.TrustedFrom"/>
    public long TrustedFrom { get; init; }

    /// <summary>The key of a part names the version of its object, so a part never becomes stale.</summary>
    public bool IsOfPart { get; init; }

    /// <summary>A client that comes now may share the fetch. Its response may become stale while it still arrives.</summary>
    public bool MayJoinAt(DateTimeOffset now)
    {
        if (IsOfPart || !Answer.IsCompletedSuccessfully)
            return MayJoin;
        return MayJoin && (Answer.Result.Freshness.LeftAt(now) > TimeSpan.Zero || now < Answer.Result.StandsInUntil);
    }

    /// <summary>The URL was invalidated after the fetch began, so its response must not be stored.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>The response is kept for later requests.</summary>
    public bool IsStored { get; private set; }

    /// <summary>The response is not stored, and the client's own headers may be the reason. It says nothing about others.</summary>
    public bool IsPersonal { get; set; }

    /// <summary>The name of a request header without which the response would have been stored.</summary>
    /// <remarks>A name that would need quotes is left out, because it goes into a header and a line.</remarks>
    public string? PersonalHeader { get; set => field = value is not null && HarmlessHeaders.IsPlainName(value) ? value : null; }

    /// <summary>The response is an error that is not stored. Waiting clients get it, unless a header may say who they are.</summary>
    public bool IsSharedError { get; set; }

    /// <summary>What the origin said, which differs from the answer's status if a stored response is used.</summary>
    public int? OriginStatus { get; private set; }

    /// <summary>Removes the fresh copy that the answer replaces from other caches. Set before the answer, or never.</summary>
    public Task? Withdrawal { get; set; }

    /// <summary>Clients that have no answer yet.</summary>
    public int Waiting;

    /// <summary>Complete as soon as the headers are known; the body may still be arriving.</summary>
    public Task<StoredResponse> Answer => _answer.Task;

    public void Reply(StoredResponse answer, int? originStatus, bool isStored, bool mayJoin)
    {
        Vary = answer.Vary;
        OriginStatus = originStatus;
        IsStored = isStored;
        MayJoin &= mayJoin;
        _answer.TrySetResult(answer);
    }

    public void Fail(Exception error)
    {
        _answer.TrySetException(error);
        _ = _answer.Task.Exception; // if every client has left, nobody else looks at it
        Body.Break();
    }

    public void Outdate() => IsOutdated = true;
}
