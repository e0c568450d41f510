using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Actors.Hosting.Http;

/// <summary>All series of one name. An observed series lives for one collection, and any other until it is forgotten.</summary>
internal sealed class MetricFamily
{
    public const int MaxSeries = 100_000;

    private static readonly double[] DefaultBounds = [0, 5, 10, 25, 50, 75, 100, 250, 500, 750, 1_000, 2_500, 5_000, 7_500, 10_000];

    private readonly Lock _lock = new();

    // A value is the sum, and for a histogram then the count of each bucket.
    private readonly Dictionary<Tag[], double[]> _series = new(new TagSetComparer());
    private readonly Instrument _instrument;
    private readonly double[] _bounds = [];
    private readonly string _type = "gauge";

    /// <param name="bounds">Null for those that a histogram advises.</param>
    public MetricFamily(Instrument instrument, double[]? bounds)
    {
        _instrument = instrument;
        var unit = instrument.Unit switch { "s" => "_seconds", "By" => "_bytes", _ => "" };
        Name = Plain(instrument.Name);
        if (!Name.EndsWith(unit, StringComparison.Ordinal))
            Name += unit;
        var kind = instrument.GetType().GetGenericTypeDefinition();
        if (kind == typeof(Counter<>) || kind == typeof(ObservableCounter<>))
        {
            _type = "counter";
            Name += "_total";
        }
        else if (kind == typeof(Histogram<>))
        {
            _type = "histogram";
            _bounds = [.. bounds ?? AdvisedBounds(instrument) ?? DefaultBounds, double.PositiveInfinity];
        }
    }

    public string Name { get; }

    public void Record(double value, ReadOnlySpan<Tag> tags)
    {
        lock (_lock)
        {
            if (!_series.GetAlternateLookup<ReadOnlySpan<Tag>>().TryGetValue(tags, out var series))
            {
                if (_series.Count == MaxSeries)
                    return;
                series = new double[1 + _bounds.Length];
                _series.Add([.. tags], series);
            }

            series[0] = _instrument.IsObservable ? value : series[0] + value;
            if (_bounds.Length == 0)
                return;
            var bucket = Array.BinarySearch(_bounds, value);
            series[1 + (bucket >= 0 ? bucket : ~bucket)]++;
        }
    }

    public void Forget(Tag[] tags)
    {
        lock (_lock)
            _series.Remove(tags);
    }

    public void CollectTo(StringBuilder text)
    {
        List<(Tag[] Tags, double[] Values)> snapshot;
        lock (_lock)
        {
            snapshot = [.. _series.Select(series => (series.Key, series.Value.ToArray()))];
            if (_instrument.IsObservable)
                _series.Clear();
        }

        if (snapshot.Count > 0)
            text.Append(CultureInfo.InvariantCulture, $"# TYPE {Name} {_type}\n# HELP {Name} {Escaped(_instrument.Description)}\n");
        foreach (var (tags, values) in snapshot)
            Write(text, LabelsOf(tags), values);
    }

    private static IEnumerable<double>? AdvisedBounds(Instrument histogram) => histogram switch
    {
        Histogram<double> real => real.Advice?.HistogramBucketBoundaries,
        Histogram<int> whole => whole.Advice?.HistogramBucketBoundaries?.Select(bound => (double)bound),
        _ => null,
    };

    private static string Plain(string name) => string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));

    private static string Escaped(string? text) => (text ?? "").Replace(@"\", @"\\").Replace("\n", @"\n");

    private static string Number(double value) => value switch
    {
        double.PositiveInfinity => "+Inf",
        double.NegativeInfinity => "-Inf",
        _ => value.ToString(CultureInfo.InvariantCulture),
    };

    private static string Label(Tag tag) =>
        $"{Plain(tag.Key)}=\"{Escaped(Convert.ToString(tag.Value, CultureInfo.InvariantCulture)).Replace("\"", "\\\"")}\"";

    private string LabelsOf(Tag[] tags) => string.Join(
        ',', tags.OrderBy(tag => tag.Key, StringComparer.Ordinal).Prepend(new("otel_scope_name", _instrument.Meter.Name)).Select(Label));

    private void Write(StringBuilder text, string labels, double[] values)
    {
        if (_bounds.Length == 0)
        {
            Line("", values[0]);
            return;
        }

        var count = 0.0;
        foreach (var (bucket, bound) in _bounds.Index())
        {
            count += values[1 + bucket];
            Line("_bucket", count, $",le=\"{Number(bound)}\"");
        }

        Line("_sum", values[0]);
        Line("_count", count);

        void Line(string suffix, double value, string bound = "") =>
            text.Append(CultureInfo.InvariantCulture, $"{Name}{suffix}{{{labels}{bound}}} {Number(value)}\n");
    }
}
