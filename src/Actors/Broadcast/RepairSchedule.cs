using Actors.Timing;

namespace Actors.Broadcast;

/// <summary>Decides when a member asks for a message that does not come. The wait doubles with each request.</summary>
internal sealed class RepairSchedule
{
    private TimeSpan? _since;

    /// <summary>How often the member has asked since the last <see cref="Reset"/>.</summary>
    public int Requests { get; private set; }

    /// <summary>How often a waiting member calls <see cref="IsDue"/>. The first wait is twice as long.</summary>
    public static TimeSpan Tick(BroadcastSettings settings) => 2 * (settings.MinRetransmit + settings.BatchDelay);

    /// <summary>The message has come.</summary>
    public void Reset() => (_since, Requests) = (null, 0);

    /// <summary>True when the member must ask now. The first call starts the wait.</summary>
    public bool IsDue(TimeSpan now, BroadcastSettings settings)
    {
        _since ??= now;
        var tick = Tick(settings);
        var backoff = new Backoff(2 * tick, 32 * tick);
        if (now - _since < backoff.PauseAfter(Requests))
            return false;
        _since = now;
        Requests++;
        return true;
    }
}
