namespace Actors.Hosting.Http.Recording;

/// <summary>The samples that a node has recorded in the last 15 minutes.</summary>
internal sealed class NodeHistory
{
    /// <summary>Records from more seconds ahead are left out. They would hide all records after their clock is set right.</summary>
    private const int MaxAhead = 3;

    private readonly Queue<Sample> _samples = [];

    public IReadOnlyCollection<Sample> Samples => _samples;

    /// <summary>The last second with a sample.</summary>
    public long Last { get; private set; }

    /// <summary>Adds what is new, and returns the first second with a new sample.</summary>
    public long Add(NodeRecording recording, long now)
    {
        var since = long.MaxValue;
        foreach (var sample in recording.Samples.Where(sample => sample.Second > Last && sample.Second <= now + MaxAhead))
        {
            since = Math.Min(since, sample.Second);
            _samples.Enqueue(sample);
            Last = sample.Second;
        }

        while (_samples.TryPeek(out var old) && old.Second <= now - SampleFile.Seconds)
            _samples.Dequeue();
        return since;
    }
}
