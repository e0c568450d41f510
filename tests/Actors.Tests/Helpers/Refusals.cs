using System.Diagnostics.Metrics;

namespace Actors.Tests;

/// <summary>Counts refused messages by reason.</summary>
/// <remarks>Only refusals on the creating thread count. A simulation runs on that thread, so other tests add nothing to the counts.</remarks>
internal sealed class Refusals : IDisposable
{
    public const string OfBroadcast = "actors.broadcast.refused", OfDelivery = "actors.delivery.refused";

    private readonly MeterListener _listener = new();
    private readonly Dictionary<string, long> _counts = [];

    /// <param name="instrument">The name of the counter.</param>
    /// <param name="group">The group whose refusals count. Null for all groups.</param>
    public Refusals(string instrument, string? group = null)
    {
        var thread = Environment.CurrentManagedThreadId;
        _listener.InstrumentPublished = (published, listener) =>
        {
            if (published.Name == instrument)
                listener.EnableMeasurementEvents(published);
        };
        _listener.SetMeasurementEventCallback<long>((_, count, tags, _) =>
        {
            if (Environment.CurrentManagedThreadId != thread || (group is not null && Tag(tags, "group") != group))
                return;
            var reason = Tag(tags, "reason");
            _counts[reason] = this[reason] + count;
        });
        _listener.Start();
    }

    public long this[string reason] => _counts.GetValueOrDefault(reason);

    public void Dispose() => _listener.Dispose();

    private static string Tag(ReadOnlySpan<KeyValuePair<string, object?>> tags, string name)
    {
        foreach (var (key, value) in tags)
        {
            if (key == name)
                return (string?)value ?? "";
        }

        return "";
    }
}
