using System.Diagnostics;
using System.Diagnostics.Metrics;
using Actors.Timing;

namespace Actors.ThinClients;

/// <summary>How an attempt of a client's call has ended. The names are the values of a metric's label.</summary>
internal enum AttemptOutcome { Abandoned, Answered, Refused, Repeated }

/// <summary>The measurements of one attempt of a client's call.</summary>
internal readonly struct AttemptMeter(string target)
{
    private static readonly Meter Meter = new("Actors");

    private static readonly Histogram<double> Calls =
        Meter.CreateDurationHistogram("actors.gateway.call.duration", "An attempt of a client's call, with its wait for a gateway");

    private static readonly Histogram<double> Waits =
        Meter.CreateDurationHistogram("actors.gateway.wait.duration", "The wait of a client's call for a gateway that serves");

    private static readonly string[] Outcomes = [.. Enum.GetNames<AttemptOutcome>().Select(name => name.ToLowerInvariant())];

    private readonly long _start = Stopwatch.GetTimestamp();

    private double Seconds => Stopwatch.GetElapsedTime(_start).TotalSeconds;

    public void EndWait()
    {
        if (Waits.Enabled)
            Waits.Record(Seconds, new KeyValuePair<string, object?>("target", target));
    }

    public void End(AttemptOutcome outcome)
    {
        if (Calls.Enabled)
            Calls.Record(Seconds, new("target", target), new("outcome", Outcomes[(int)outcome]));
    }
}
