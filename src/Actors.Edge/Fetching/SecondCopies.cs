using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;

namespace Actors.Edge.Fetching;

/// <summary>Keeps a second copy of each object at its deputy: the edge that becomes its owner when the owner is lost.</summary>
/// <remarks>The owner only offers the object. The deputy fetches it like any other, so the fence of invalidations holds.</remarks>
internal sealed class SecondCopies(NetworkNode node, Owners owners, Neighbours neighbours)
{
    /// <summary>Beyond this, objects get no second copy, so that a slow deputy cannot fill the owner's memory.</summary>
    private const int MaxOpenOffers = 1_000;

    private int _open;

    /// <summary>This edge has stored an object.</summary>
    public void Offer(Visit visit, VaryKey vary)
    {
        if (DeputyFor(visit) is not { } deputy || Volatile.Read(ref _open) >= MaxOpenOffers)
            return;
        var request = new OutgoingRequest(HttpMethod.Get, vary.ToHeaders());
        request.Headers.CacheControl = "no-cache";      // the deputy may have an older version
        Interlocked.Increment(ref _open);
        node.Jobs.Start(nameof(Offer), async stop =>
        {
            try
            {
                await neighbours.OfferAsync(request, visit, deputy, stop);
            }
            finally
            {
                Interlocked.Decrement(ref _open);
            }
        });
    }

    /// <summary>An owner that is new, or has lost its copies, asks its deputy first. Null if that brings nothing.</summary>
    public async Task<HttpResponseMessage?> FromDeputyAsync(OutgoingRequest request, Visit visit, CancellationToken cancellation) =>
        request.Headers.CacheControl.Count == 0 ? await FromAsync(DeputyFor(visit), request, visit, cancellation) : null;

    /// <param name="edge">Null if there is none to ask.</param>
    public async Task<HttpResponseMessage?> FromAsync(
        WatchedEdge? edge, OutgoingRequest request, Visit visit, CancellationToken cancellation) =>
        edge is not null && await neighbours.CopyAsync(request, visit, edge, cancellation) is { } copy
            ? Neighbours.Adopt(copy, request, visit, edge)
            : null;

    private WatchedEdge? DeputyFor(Visit visit) => visit.Route.Behavior.HasSecondCopy ? owners.DeputyFor(visit.Route, visit.Target) : null;
}
