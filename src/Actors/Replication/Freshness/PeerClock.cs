namespace Actors.Replication;

/// <summary>Translates times of this replica's clock to the clock of a neighbour. The result may be early, but is never late.</summary>
/// <remarks>
/// The neighbour's clock showed <paramref name="Sent"/> before this one showed <paramref name="ReceivedAt"/>, however long the message
/// took. So only the rates of the clocks are trusted.
/// </remarks>
internal readonly record struct PeerClock(ClockStamp Sent, TimeSpan ReceivedAt)
{
    public ClockStamp Translate(TimeSpan time, double maxDrift)
    {
        if (Sent.IsNone || time == Freshness.Never)
            return default;
        var later = time - ReceivedAt;
        return Sent with { Time = Sent.Time + (later > TimeSpan.Zero ? later / (1 + maxDrift) : later * (1 + maxDrift)) };
    }
}
