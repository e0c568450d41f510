namespace Actors.Hosting.Http.Recording;

/// <summary>One second of the whole cluster.</summary>
/// <param name="Second">The second, since 1970.</param>
/// <param name="Writes">The writes that each node committed as a leader, in the order of the nodes. Null for a node without a recording of this second.</param>
/// <param name="P50">Half of the writes were committed within so many milliseconds. Null without writes.</param>
/// <param name="P99">99 % of the writes were committed within so many milliseconds.</param>
/// <param name="Lag">The most log entries that a member was behind. Null while a group had no leader, or its leader no recording.</param>
/// <param name="Elections">Elections that began.</param>
/// <param name="Kicks">Members that a leader proposed to leave out.</param>
internal sealed record TimeLineRow(long Second, IReadOnlyList<int?> Writes, double? P50, double? P99, int? Lag, int Elections, int Kicks);

/// <summary>Puts the recordings of several nodes together.</summary>
internal static class TimeLine
{
    /// <summary>One row for each second of which any node has a recording, in order.</summary>
    /// <param name="nodes">The names of the nodes, in the order in which the rows have them.</param>
    /// <param name="recordings">The samples of each of these nodes.</param>
    public static IReadOnlyList<TimeLineRow> Merge(IReadOnlyList<string> nodes, IReadOnlyList<IEnumerable<Sample>> recordings)
    {
        var seconds = new SortedDictionary<long, Sample?[]>();
        for (var node = 0; node < recordings.Count; node++)
        {
            foreach (var sample in recordings[node])
            {
                if (!seconds.TryGetValue(sample.Second, out var samples))
                    seconds.Add(sample.Second, samples = new Sample?[recordings.Count]);
                samples[node] = sample;
            }
        }

        return [.. seconds.Select(second => Row(second.Key, second.Value, LagOf(nodes, second.Value)))];
    }

    // Only leaders measure the lag. The others still follow a leader that has died, until they notice its silence.
    private static int? LagOf(IReadOnlyList<string> nodes, Sample?[] samples)
    {
        var recorded = samples.OfType<Sample>().ToList();
        var recordingNodes = nodes.Where((_, node) => samples[node] is not null).ToHashSet();
        var isKnown = recorded.TrueForAll(sample => sample.Lag != Sample.UnknownLag && recordingNodes.IsSupersetOf(sample.Leaders));
        return isKnown ? recorded.Max(sample => sample.Lag) : null;
    }

    private static TimeLineRow Row(long second, Sample?[] samples, int? lag)
    {
        var counts = new int[LatencyCounts.Steps];
        foreach (var sample in samples)
        {
            for (var step = 0; sample is not null && step < counts.Length; step++)
                counts[step] += sample.Latencies[step];
        }

        return new TimeLineRow(
            second, [.. samples.Select(sample => sample?.Writes)], Rounded(0.5), Rounded(0.99),
            lag, samples.Sum(sample => sample?.Elections ?? 0), samples.Sum(sample => sample?.Kicks ?? 0));

        double? Rounded(double share) => LatencyCounts.Milliseconds(counts, share) is { } time ? Math.Round(time, 2) : null;
    }
}
