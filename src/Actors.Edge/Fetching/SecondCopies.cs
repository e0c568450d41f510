using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Storage;

namespace Actors.Edge.Fetching;

/// <summary>Keeps a second copy of each object at its deputy: the edge that becomes its owner when the owner is lost.</summary>
/// <remarks>The owner only offers the object. The deputy fetches it like any other, so the fence of invalidations holds.</remarks>
internal sealed class SecondCopies(NetworkNode node, Owners owners, Neighbours neighbours)
{
    /// <summary>Beyond this, objects get no second copy, so that a slow deputy cannot fill the owner's memory.</summary>
    private const int MaxOpenOffers = 1_000;

    private readonly RemovalNotices _notices = new(node, neighbours);

    /// <summary>The objects of which this edge may have seen a newer answer than its deputy, or a removal.</summary>
    private readonly KnownKeys _known = new();
    private int _open;

    public Task RepeatNoticesAsync() => _notices.RepeatAsync();

    /// <summary>This edge has stored an object.</summary>
    public void Offer(Visit visit, StoredResponse copy)
    {
        foreach (var holder in HoldersOf(visit))
        {
            if (holder.TakesWork && Volatile.Read(ref _open) < MaxOpenOffers)
                Offer(visit, copy, holder);
            else
                _notices.Send(holder, visit);
        }
    }

    /// <summary>From now on, this edge does not ask its deputy for the object.</summary>
    public void PassBy(Visit visit)
    {
        if (visit.Route.Behavior.HasSecondCopy)
            _known.Add(visit.Key);
    }

    /// <summary>The object has changed or is gone. Ends when each holder has removed its copy, or has failed to answer.</summary>
    public Task WithdrawAsync(Visit visit)
    {
        PassBy(visit);
        return Task.WhenAll(HoldersOf(visit).Select(holder => _notices.SendNowAsync(holder, visit)));
    }

    /// <summary>An owner that is new, or has lost its copies, asks its deputy first. Null if that brings nothing.</summary>
    /// <remarks>It never asks for an object that it has fetched elsewhere since its start, so a lost notice brings nothing back.</remarks>
    public async Task<HttpResponseMessage?> FromDeputyAsync(OutgoingRequest request, Visit visit, CancellationToken cancellation)
    {
        if (!visit.Route.Behavior.HasSecondCopy)
            return null;
        var mayAsk = request.Headers.CacheControl.Count == 0 && !_known.MayContain(visit.Key);
        var copy = mayAsk ? await FromAsync(owners.DeputyFor(visit.Route, visit.Target), request, visit, cancellation) : null;
        if (copy is null)
            PassBy(visit);
        return copy;
    }

    /// <param name="edge">Null if there is none to ask.</param>
    public async Task<HttpResponseMessage?> FromAsync(
        WatchedEdge? edge, OutgoingRequest request, Visit visit, CancellationToken cancellation) =>
        edge is not null && await neighbours.CopyAsync(request, visit, edge, cancellation) is { } copy
            ? Neighbours.Adopt(copy, request, visit, edge)
            : null;

    private List<WatchedEdge> HoldersOf(Visit visit) =>
        visit.Route.Behavior.HasSecondCopy ? owners.HoldersOf(visit.Route, visit.Target) : [];

    private void Offer(Visit visit, StoredResponse copy, WatchedEdge deputy)
    {
        var request = new OutgoingRequest(HttpMethod.Get, copy.Vary.ToHeaders());
        request.Headers.CacheControl = "no-cache";      // the deputy may have an older version
        request.Headers.IfRange = copy.Headers["ETag"]; // names the version
        Interlocked.Increment(ref _open);
        node.Jobs.Start(nameof(Offer), async stop =>
        {
            try
            {
                if (!await neighbours.OfferAsync(request, visit, deputy, stop))
                    _notices.Send(deputy, visit);
            }
            finally
            {
                Interlocked.Decrement(ref _open);
            }
        });
    }
}
