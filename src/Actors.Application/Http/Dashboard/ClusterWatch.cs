using Actors.Broadcast;
using Actors.Hosting.Http.Recording;

namespace Actors.Hosting.Http.Page;

/// <summary>What the page shows at one moment.</summary>
/// <param name="Status">As <c>GET /v1/status</c>.</param>
/// <param name="Broadcast">The broadcast groups, as this node knows them.</param>
/// <param name="Rows">The time line of the last 15 minutes.</param>
/// <param name="Events">What happened in that time.</param>
/// <param name="Trials">What a person does to each node. Nodes that do not answer are left out.</param>
/// <param name="Up">The <c>actors up</c> that runs the nodes; null for none.</param>
internal sealed record ClusterPicture(
    StatusDocument Status, IReadOnlyList<BroadcastEntry> Broadcast, IReadOnlyList<TimeLineRow> Rows, IReadOnlyList<Event> Events,
    IReadOnlyDictionary<string, object> Trials, object? Up)
{
    /// <summary>As <c>GET /v1/application</c>.</summary>
    public ApplicationDocument Application { get; init; } = ApplicationDocument.Empty;

    /// <summary>The health checks that fail, by the nodes that have told them.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<FailedCheck>> Checks { get; init; } =
        new Dictionary<string, IReadOnlyList<FailedCheck>>();
}

/// <summary>
/// Looks at the whole cluster for the pages that are open at this node. All of them share what it sees. Without a page it does nothing.
/// </summary>
internal sealed class ClusterWatch(
    StatusEndpoint status, RecordingEndpoint own, NodeInfo self, IBroadcast broadcast, RecordingExchange others,
    ApplicationEndpoint application, Recorder recorder, UpCluster? up = null) : IDisposable
{
    /// <summary>A node that had a sample so many seconds ago may still run.</summary>
    private const int JustNow = 3;

    private readonly SemaphoreSlim _looking = new(1);
    private readonly Dictionary<string, NodeHistory> _known = [];
    private readonly List<TimeLineRow> _rows = [];
    private ClusterPicture? _last;
    private long _lookedAt;
    private long _second;

    /// <summary>The cluster as it is now, or as it was less than <paramref name="age"/> ago.</summary>
    /// <param name="known">A status that the caller has just collected; null for none.</param>
    public async Task<ClusterPicture> LookAsync(TimeSpan age, StatusDocument? known)
    {
        await _looking.WaitAsync();
        try
        {
            if (_last is null || Environment.TickCount64 - _lookedAt >= age.TotalMilliseconds)
                (_last, _lookedAt) = (await CollectAsync(known ?? await status.CollectAsync(null)), Environment.TickCount64);
            return _last;
        }
        finally
        {
            _looking.Release();
        }
    }

    public void Dispose() => _looking.Dispose();

    private async Task<ClusterPicture> CollectAsync(StatusDocument document)
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        if (now < _second)      // this node's clock was set back
        {
            _known.Clear();
            _rows.Clear();
        }

        _second = now;
        var processes = application.CollectAsync([.. document.Nodes.Where(node => !node.Reachable).Select(node => node.Name)]);
        var recordings = await Task.WhenAll(document.Nodes.Select(async node => (node.Name, Recording: await RecordingAsync(node, now))));
        var names = document.Nodes.Select(node => node.Name).ToList();
        var since = _last?.Status.Nodes.Select(node => node.Name).SequenceEqual(names) is false ? 0 : long.MaxValue;
        foreach (var gone in _known.Keys.Except(names).ToList())
            _known.Remove(gone);
        foreach (var (name, recording) in recordings)
            since = Math.Min(since, recording is null ? long.MaxValue : Of(name).Add(recording, now));
        if (since < long.MaxValue)
        {
            _rows.RemoveAll(row => row.Second >= since || row.Second <= now - SampleFile.Seconds);
            _rows.AddRange(TimeLine.Merge(names, [.. names.Select(name => Of(name).Samples.Where(sample => sample.Second >= since))]));
        }

        // These are the events that this node has missed while it was away.
        recorder.History.Merge(recordings.SelectMany(each => each.Recording?.Events ?? []));
        return new ClusterPicture(
            document,
            await Task.WhenAll(broadcast.Groups.Select(group => BroadcastEntry.OfAsync(broadcast, group))),
            [.. _rows],
            recorder.History.Events,
            recordings.Where(each => each.Recording?.Trial is not null).ToDictionary(each => each.Name, each => each.Recording!.Trial!),
            up?.State())
        {
            Application = await processes,
            Checks = recordings.Where(each => each.Recording?.Checks is not null)
                .ToDictionary(each => each.Name, each => each.Recording!.Checks!),
        };
    }

    private async Task<NodeRecording?> RecordingAsync(NodeEntry node, long now)
    {
        var after = Of(node.Name).Last;
        if (node.Name == self.Name.Value)
            return own.After(after);
        var id = new Membership.NodeId(node.Name);
        if (node.Reachable)
            return await others.AskAsync(id, after);
        // Under 'actors up', the file of a node outlives its process. A node that still writes it is only cut off, and answers here.
        if (up?.Nodes.FirstOrDefault(each => each.Name == node.Name) is not { Folder.Length: > 0 } known)
            return null;
        var samples = SampleFile.Read(SampleFile.PathIn(known.Folder), after, now);
        var mayRun = (samples.Count > 0 ? samples[^1].Second : after) > now - JustNow;
        return (mayRun ? await others.AskAsync(id, after) : null) ?? new NodeRecording(samples, Trial: null);
    }

    private NodeHistory Of(string node)
    {
        if (!_known.TryGetValue(node, out var known))
            _known.Add(node, known = new NodeHistory());
        return known;
    }
}
