using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;

namespace Actors.Hosting.Http.Recording;

/// <summary>Records one sample a second, from the same instruments as <c>/metrics</c>, and what this node adds to the history.</summary>
/// <remarks>It always runs, so that a failover can be understood after it has happened.</remarks>
internal sealed class Recorder : IDisposable
{
    /// <summary>A longer time between two ticks means that the process has not run.</summary>
    private static readonly TimeSpan LongestTick = TimeSpan.FromSeconds(3);

    /// <summary>The leader of an idle group sends nothing. A longer silence than this does not mean that it was missing.</summary>
    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(5);

    private readonly NodeId _node;
    private readonly TimeProvider _time;
    private readonly MeterListener _listener = new();
    private readonly ITimer _timer;
    private readonly int[] _latencies = new int[LatencyCounts.Steps];
    private readonly ConcurrentDictionary<string, long> _heardAt = [];      // when each group last heard from its leader, on the stopwatch
    private readonly ConcurrentDictionary<string, bool> _followed = [];     // chains in which this node is not the head: every member reports its commits
    private readonly Story _story = new();
    private readonly CallerWaits _waits;
    private readonly string[]?[] _leaders = new string[SampleFile.Seconds][];       // by the second, in the same places as in the file
    private readonly Lock _sampling = new();
    private bool _isDisposed;
    private int _elections;
    private int _kicks;
    private long _lag;
    private long _tickedAt;         // on the stopwatch
    private long _second;           // the last one that was recorded
    private SampleFile? _file;      // opened with the first sample: a process that cannot start leaves the data folder alone

    /// <param name="node">This node. Others of the process, as in tests, are not recorded.</param>
    /// <param name="path">The file for the samples.</param>
    public Recorder(NodeId node, string path, TimeProvider time)
    {
        _time = time;
        _node = node;
        FilePath = path;
        History = new History(History.PathIn(Path.GetDirectoryName(path)!), time);
        History.Add(EventKinds.Started, node.Value, $"{node} started.");
        _waits = new CallerWaits(node.Value);
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == "Actors" && instrument.Name is "actors.commit.duration" or "actors.heartbeat.silence" or "actors.elections" or "actors.kicks" or "actors.member.lag")
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<double>(OnDuration);
        _listener.SetMeasurementEventCallback<long>(OnCount);
        _listener.Start();
        Standing.Changed += OnStanding;
        Standing.Committed += OnStanding;
        _timer = time.CreateTimer(
            _ => OnTick(), null, TimeSpan.FromMilliseconds(1000 - time.GetUtcNow().Millisecond), TimeSpan.FromSeconds(1));
    }

    /// <summary>The file with the samples.</summary>
    public string FilePath { get; }

    public History History { get; }

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The samples after the second <paramref name="after"/>, with their leaders. Oldest first.</summary>
    public IReadOnlyList<Sample> SamplesAfter(long after) =>
    [
        .. SampleFile.Read(FilePath, after, _time.GetUtcNow().ToUnixTimeSeconds())
            .Select(sample => sample with { Leaders = _leaders[sample.Second % SampleFile.Seconds] ?? [] }),
    ];

    public void Note(LongWait wait)
    {
        if (wait.Group is not { } group || !Housekeeping.IsDoneBy(group.Name.Value))
            _waits.Add(Now, wait.Time);
    }

    public void Note(Eviction eviction) =>
        History.Add(new Event(Now, EventKinds.Evicted, eviction.Member, EvictionEntry.VerdictOf(eviction)) { Subject = eviction.Run });

    public void Dispose()
    {
        Standing.Changed -= OnStanding;
        Standing.Committed -= OnStanding;
        _timer.Dispose();
        _listener.Dispose();
        lock (_sampling)
        {
            if (!_isDisposed && _file is not null)
                WriteHistory(long.MaxValue);
            _isDisposed = true;
            _file?.Dispose();
        }
    }

    // A timer may still call after its disposal, and an exception here would end the process.
    private void OnTick()
    {
        lock (_sampling)
        {
            if (_isDisposed)
                return;
            TakeSample();
            NoteStall();
            WriteHistory(Now);
        }
    }

    private void NoteStall()
    {
        var gap = _tickedAt == 0 ? TimeSpan.Zero : _time.GetElapsedTime(_tickedAt);
        _tickedAt = _time.GetTimestamp();
        if (gap <= LongestTick)
            return;
        var text = string.Create(
            CultureInfo.InvariantCulture, $"{_node} runs again, after it was paused or starved for {gap.TotalSeconds:0} s.");
        History.Add(EventKinds.Stalled, _node.Value, text);
    }

    private void WriteHistory(long now)
    {
        _story.Take(now).ForEach(History.Add);
        if (_waits.Take(now, History) is { } wait)
            History.Add(wait);
        History.Save();
    }

    private void TakeSample()
    {
        // The timer may be early or late. The rest of the interval belongs to the next sample.
        var second = ((_time.GetUtcNow().ToUnixTimeMilliseconds() + 500) / 1000) - 1;
        if (second == _second)
            return;
        _second = second;
        _lag = 0;
        var leaders = ReplicaMeter.LagSourcesOf(_node);
        _leaders[second % SampleFile.Seconds] = leaders?.Select(leader => leader.Value).ToArray();
        _listener.RecordObservableInstruments();
        var lag = leaders is null ? Sample.UnknownLag : (int)Math.Min(_lag, int.MaxValue);
        var latencies = new int[_latencies.Length];
        for (var step = 0; step < latencies.Length; step++)
            latencies[step] = Interlocked.Exchange(ref _latencies[step], 0);
        _file ??= new SampleFile(FilePath);
        _file.Add(new Sample(second, latencies, lag, Interlocked.Exchange(ref _elections, 0), Interlocked.Exchange(ref _kicks, 0)));
    }

    // The tags of all these instruments begin with the group and the node.
    private void OnDuration(Instrument instrument, double seconds, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state)
    {
        var group = (string)tags[0].Value!;
        if (instrument.Name == "actors.heartbeat.silence")
            _heardAt[group] = Stopwatch.GetTimestamp();
        else if (!_followed.ContainsKey(group) && !Housekeeping.IsDoneBy(group))
            Interlocked.Increment(ref _latencies[LatencyCounts.StepOf(seconds)]);
    }

    private void OnCount(Instrument instrument, long value, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state)
    {
        switch (instrument.Name)
        {
            case "actors.elections": Interlocked.Add(ref _elections, (int)value); break;
            case "actors.kicks": Interlocked.Add(ref _kicks, (int)value); break;
            default: _lag = Math.Max(_lag, value); break;
        }
    }

    private void OnStanding(Standing standing)
    {
        if (standing.Node != _node)
            return;
        var group = standing.Group.Value;
        if (standing.Role is ReplicaRole.Middle or ReplicaRole.Tail)
            _followed[group] = true;
        else
            _followed.TryRemove(group, out _);
        if (group.StartsWith(ReservedGroups.Prefix, StringComparison.Ordinal))
            return;
        var silence = _heardAt.TryGetValue(group, out var heard) ? Stopwatch.GetElapsedTime(heard) : TimeSpan.MaxValue;
        _story.Add(standing, Now, silence < LongestSilence ? silence : null);
    }
}
