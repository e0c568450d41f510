using System.Collections.Concurrent;
using Actors.Edge.Peers;
using Actors.Edge.Serving;

namespace Actors.Edge.Fetching;

/// <summary>Tells edges to remove their second copy of an object, and repeats each notice until its edge confirms it.</summary>
internal sealed class RemovalNotices(NetworkNode node, Neighbours neighbours)
{
    /// <summary>For one edge, so that a long silence cannot fill this edge's memory.</summary>
    private const int MaxOpen = 10_000;

    private readonly ConcurrentDictionary<WatchedEdge, OpenNotices> _open = [];

    public void Send(WatchedEdge edge, Visit visit)
    {
        var open = _open.GetOrAdd(edge, _ => new OpenNotices());
        if (open.Visits.Count < MaxOpen)
            open.Visits.Enqueue(visit);
        Start(edge, open);
    }

    /// <summary>Waits for the first attempt only, so that an edge that is out of reach stops no write.</summary>
    public async Task SendNowAsync(WatchedEdge edge, Visit visit)
    {
        using var timeout = new CancellationTokenSource(node.Settings.PeerTimeout, node.Time);
        var isRemoved = edge.IsLive && await neighbours.RemoveCopyAsync(visit, edge, timeout.Token);
        if (!isRemoved)
            Send(edge, visit);
    }

    public Task RepeatAsync()
    {
        foreach (var gone in _open.Keys.Except(node.Edges.All))
            _open.TryRemove(gone, out _);
        foreach (var edge in node.Edges.All)
        {
            if (_open.TryGetValue(edge, out var open))
                Start(edge, open);
        }

        return Task.CompletedTask;
    }

    private void Start(WatchedEdge edge, OpenNotices open)
    {
        if (!edge.IsLive || open.Visits.IsEmpty || !open.TryBeginSending())
            return;
        node.Jobs.Start(nameof(RemovalNotices), async stop =>
        {
            try
            {
                while (open.Visits.TryPeek(out var visit) && await neighbours.RemoveCopyAsync(visit, edge, stop))
                    open.Visits.TryDequeue(out _);
            }
            finally
            {
                open.EndSending();
            }
        });
    }

    private sealed class OpenNotices
    {
        private bool _isSending;

        public ConcurrentQueue<Visit> Visits { get; } = [];

        public bool TryBeginSending() => !Interlocked.Exchange(ref _isSending, true);

        public void EndSending() => Volatile.Write(ref _isSending, false);
    }
}
