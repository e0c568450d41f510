namespace Actors;

/// <summary>The recent asks of one entity. One without a reply may wait for a task or a child, so the entity should not stop yet.</summary>
/// <remarks>It keeps no sender, because the sender of a local ask holds its request and its reply.</remarks>
internal sealed class OpenAsks
{
    /// <summary>An entity may also never answer. This is less than the 10 s that Akka gives the regions of a node to stop.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    private readonly Queue<Ask> _asks = new();

    /// <summary>Notes an ask that has left the mailbox.</summary>
    public Ask Add(TimeSpan now)
    {
        while (_asks.TryPeek(out var oldest) && !oldest.WaitsAt(now))
            _asks.Dequeue();
        var ask = new Ask(now);
        _asks.Enqueue(ask);
        return ask;
    }

    public int CountAt(TimeSpan now) => _asks.Count(ask => ask.WaitsAt(now));

    internal sealed class Ask(TimeSpan arrival)
    {
        private volatile bool _hasEnded;

        /// <summary>The ask has its reply, or another node has its sender.</summary>
        public void End() => _hasEnded = true;

        public bool WaitsAt(TimeSpan now) => !_hasEnded && now - arrival < Patience;
    }
}
