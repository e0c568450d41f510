using System.Diagnostics.Metrics;

namespace Actors.Timing;

/// <summary>Histograms of seconds. They bring their own buckets, because OpenTelemetry's first default bucket would hold all times up to 5 s.</summary>
internal static class DurationHistogram
{
    /// <summary>From 0.1 ms, a fast synced write, to 10 s, the default request time-out.</summary>
    public static readonly double[] Buckets = [0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10];

    public static Histogram<double> CreateDurationHistogram(this Meter meter, string name, string description) =>
        meter.CreateHistogram(name, "s", description, tags: null, new InstrumentAdvice<double> { HistogramBucketBoundaries = Buckets });
}
