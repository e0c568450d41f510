using System.Diagnostics.CodeAnalysis;
using Akka.Actor;

namespace Actors.Hosting;

/// <summary>Ends the calls and the time-outs of an actor system when its actors have stopped.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The source has no timer.")]
internal sealed class SystemEnd
{
    private readonly CancellationTokenSource _ended = new();

    public SystemEnd(ExtendedActorSystem system)
    {
        Time = new ExpiringTime(_ended.Token);
        _ = CancelAsync(system);
    }

    /// <summary>Cancelled after the last actor under <c>/user</c> has stopped, and has answered the calls that it had taken.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>For time-outs. All of them are over at the end, so a loop that repeats a request gives up in its next round.</summary>
    public TimeProvider Time { get; }

    // The system itself ends later: it waits for Akka.Remote, and for callbacks that may wait for a call.
    private async Task CancelAsync(ExtendedActorSystem system)
    {
        if (!system.WhenTerminated.IsCompleted)
            await Task.WhenAny(system.Guardian.WatchAsync(), system.WhenTerminated).ConfigureAwait(false);
        _ended.Cancel();
    }

    /// <summary>After the end, a day passes between any two timestamps. Timers keep their pace, so no loop spins.</summary>
    private sealed class ExpiringTime(CancellationToken ended) : TimeProvider
    {
        private long _skipped;

        public override long GetTimestamp() => ended.IsCancellationRequested
            ? base.GetTimestamp() + Interlocked.Add(ref _skipped, TimeSpan.SecondsPerDay * TimestampFrequency)
            : base.GetTimestamp();
    }
}
