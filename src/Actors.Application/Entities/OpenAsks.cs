namespace Actors;

/// <summary>The recent asks of one entity. One without a reply may wait for a task or a child, so the entity should not stop yet.</summary>
internal sealed class OpenAsks
{
    /// <summary>An entity may also never answer. This is less than the 10 s that Akka gives the regions of a node to stop.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    private readonly Queue<AskSender> _asks = new();

    public void Add(AskSender ask)
    {
        while (_asks.TryPeek(out var oldest) && !Waits(oldest, ask.Arrival))
            _asks.Dequeue();
        _asks.Enqueue(ask);
    }

    public int CountAt(TimeSpan now) => _asks.Count(ask => Waits(ask, now));

    private static bool Waits(AskSender ask, TimeSpan now) => ask.WaitsForEntity && now - ask.Arrival < Patience;
}
