namespace Actors.TestKit;

/// <summary>Counts how often each <c>Sometimes</c> happened in a sweep of seeds. If one never happened, the sweep does not test that case.</summary>
internal sealed class Coverage
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);

    /// <summary>Sums by name.</summary>
    public IReadOnlyDictionary<string, long> Counts
    {
        get
        {
            lock (_lock)
                return new SortedDictionary<string, long>(_counts, StringComparer.Ordinal);
        }
    }

    /// <summary>The names of the events that never happened.</summary>
    public IReadOnlyList<string> Missing => [.. Counts.Where(count => count.Value == 0).Select(count => count.Key)];

    /// <summary>Adds the counts of one run; may be called from several threads.</summary>
    public void Add(Simulation simulation)
    {
        ArgumentNullException.ThrowIfNull(simulation);
        lock (_lock)
        {
            foreach (var (name, count) in simulation.SometimesCounts)
                _counts[name] = _counts.GetValueOrDefault(name) + count;
        }
    }
}
