using Actors.Replication;

namespace Actors.Hosting.Http.Recording;

/// <summary>What a node has recorded in the last 15 minutes.</summary>
internal sealed class NodeHistory
{
    /// <summary>Records from more seconds ahead are left out. They would hide all records after their clock is set right.</summary>
    private const int MaxAhead = 3;

    private readonly Queue<Sample> _samples = [];
    private readonly Queue<Moment> _moments = [];

    public IReadOnlyCollection<Sample> Samples => _samples;

    public IReadOnlyCollection<Moment> Moments => _moments;

    /// <summary>The last second with a sample.</summary>
    public long Last { get; private set; }

    /// <summary>Adds what is new, and returns the first second with a new sample.</summary>
    public long Add(NodeRecording recording, long now)
    {
        var (since, lastMoment) = (long.MaxValue, _moments.Count > 0 ? _moments.Last().At : 0);
        foreach (var sample in recording.Samples.Where(sample => sample.Second > Last && sample.Second <= now + MaxAhead))
        {
            since = Math.Min(since, sample.Second);
            _samples.Enqueue(sample);
            Last = sample.Second;
        }

        foreach (var moment in recording.Moments.Where(moment => moment.At > lastMoment && moment.At <= 1000 * (now + MaxAhead) && !moment.Group.StartsWith(ReservedGroups.Prefix, StringComparison.Ordinal)))
            _moments.Enqueue(moment);
        while (_samples.TryPeek(out var old) && old.Second <= now - SampleFile.Seconds)
            _samples.Dequeue();
        while (_moments.TryPeek(out var past) && past.At <= 1000 * (now - SampleFile.Seconds))
            _moments.Dequeue();
        return since;
    }
}
