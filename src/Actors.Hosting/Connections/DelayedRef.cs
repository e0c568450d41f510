using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;

namespace Actors.Hosting;

/// <summary>Delivers each message after a fixed time, in order. So regions on one machine can be as far apart as real ones.</summary>
internal sealed class DelayedRef(IActorRef target, TimeSpan delay, IActorRefProvider provider) : MinimalActorRef
{
    private readonly ConcurrentQueue<(object Message, IActorRef Sender)> _waiting = new();

    public override ActorPath Path => target.Path;

    public override IActorRefProvider Provider => provider;

    // Each timer delivers the oldest message, so the order of the timers does not matter.
    protected override void TellInternal(object message, IActorRef sender)
    {
        _waiting.Enqueue((message, sender));
        _ = DeliverAsync(Stopwatch.GetTimestamp());
    }

    // Akka's scheduler would add up to 10 ms. A timer of the runtime is finer, but may fire early.
    private async Task DeliverAsync(long sent)
    {
        while (delay - Stopwatch.GetElapsedTime(sent) is { Ticks: > 0 } left)
            await Task.Delay((int)Math.Ceiling(left.TotalMilliseconds)).ConfigureAwait(false);
        lock (_waiting)
        {
            if (_waiting.TryDequeue(out var next))
                target.Tell(next.Message, next.Sender);
        }
    }
}
