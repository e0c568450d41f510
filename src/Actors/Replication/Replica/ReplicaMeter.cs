using System.Diagnostics.Metrics;
using Actors.Membership;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>
/// The metrics of one replica, under the meter <c>Actors</c>. Operators read their descriptions in <c>/metrics</c>, and
/// <c>config/alarms.yml</c> has the alarms.
/// </summary>
/// <remarks>The replica writes them on its own thread, and a collector reads them on another one. Without a listener a histogram or counter costs one branch.</remarks>
internal sealed class ReplicaMeter
{
    private static readonly WeakSet<ReplicaMeter> Living = new();
    private static readonly Meter Meter = new("Actors");
    private static readonly Histogram<double> CommitDuration = Meter.CreateDurationHistogram(
        "actors.commit.duration", "Time from the order of a write by the primary to its commit");
    private static readonly Counter<long> Elections = Meter.CreateCounter<long>(
        "actors.elections", "{election}", "Elections that this replica asked for");
    private static readonly Counter<long> Kicks = Meter.CreateCounter<long>(
        "actors.kicks", "{kick}", "Members that this replica, as primary, proposed to leave out");
    private static readonly Counter<long> Refusals = Meter.CreateCounter<long>(
        "actors.refusals", "{request}", "Requests that this replica, as primary, refused because its queue was full");

    private static readonly Histogram<double> Silence = Meter.CreateDurationHistogram(
        "actors.heartbeat.silence", "The longest silence of the member that this replica follows, in each heartbeat interval");

    private static readonly Counter<long> Lost = Meter.CreateCounter<long>(
        "actors.lost.entries", "{entry}", "Entries of a lossy group that it is known to have gone on without, as counted by the primary that did");

    private readonly KeyValuePair<string, object?>[] _tags;
    private readonly NodeId _node;
    private volatile int _role;
    private volatile bool _hasMeasuredLag;      // in the present role
    private volatile int _lease = -1;       // -1 where there are no leases
    private double _tokenUsage;
    private long _epoch;
    private long _pendingEntries;
    private long _pendingBytes;
    private volatile IReadOnlyList<(NodeId Member, long Entries)> _lags = [];
    private TimeSpan _longestSilence;       // since the last record
    private TimeSpan _silenceRecordedAt;

    static ReplicaMeter()
    {
        Meter.CreateObservableGauge("actors.replica.role", () => Each(r => r._role), null, "0 joining, 1 learner, 2 backup, 3 candidate, 4 primary, 5 out of service; of a chain 6 head, 7 middle, 8 tail, 9 sealed; 10 outside");
        Meter.CreateObservableGauge("actors.replica.epoch", () => Each(r => Interlocked.Read(ref r._epoch)), null, "The highest epoch that the replica has promised");
        Meter.CreateObservableGauge(
            "actors.replica.divergence", () => Each(r => r.DivergedAt()), null,
            "The index at which a follower's results were found to differ from this replica's; 0 while they agree");
        Meter.CreateObservableGauge("actors.queue.entries", () => Each(r => Interlocked.Read(ref r._pendingEntries)), "{entry}", "Writes at the primary that wait for their commit");
        Meter.CreateObservableGauge("actors.queue.size", () => Each(r => Interlocked.Read(ref r._pendingBytes)), "By", "Bytes of the writes at the primary that wait for their commit");
        Meter.CreateObservableGauge("actors.backlog.items", BacklogItems, "{item}", "The backlog at the leader, by its lists");
        Meter.CreateObservableGauge("actors.backlog.age", BacklogAges, "s", "How long the oldest overdue item has waited");
        Meter.CreateObservableGauge("actors.member.lag", Lags, "{entry}", "Entries of the leader's log that a member has not confirmed");
        Meter.CreateObservableGauge(
            "actors.tokens.usage",
            () => Living.Items.Select(r => new Measurement<double>(r._tokenUsage, r._tags)), null,
            "The share of max-token-bytes, or of max-tokens, that idempotency tokens take");
        Meter.CreateObservableGauge(
            "actors.lease.held",
            () => Living.Items.Where(r => r._lease >= 0).Select(r => new Measurement<long>(r._lease, r._tags)), null,
            "1 where a replica may answer reads by its lease, 0 where a read would wait for a round; only in groups with leases");
    }

    public ReplicaMeter(GroupId group, NodeId node)
    {
        _tags = TagsOf(group, node);
        _node = node;
        Living.Add(this);
        foreach (var counter in (Counter<long>[])[Elections, Kicks, Refusals, Lost])
            counter.Add(0, _tags);      // an alarm on any increase sees the first event only if the series existed before
    }

    /// <summary>Gives the tags of counters and histograms that have ended. A meter has no way to tell its listeners.</summary>
    public static event Action<KeyValuePair<string, object?>[]>? GroupDeleted;

    /// <summary>Null unless this replica leads a group with a backlog.</summary>
    public BacklogStatus? Backlog { get; set; }

    /// <summary>Gives the index of the first divergence, or 0, on any thread.</summary>
    public Func<long> DivergedAt { get; set; } = () => 0;

    /// <summary>Gives the leader that the replica knows, or none, on any thread.</summary>
    public Func<NodeId> Leader { get; set; } = () => default;

    /// <summary>The nodes that measure the lag in the groups of this member. Null when no node does in one of these groups.</summary>
    public static IReadOnlyList<NodeId>? LagSourcesOf(NodeId node)
    {
        var sources = Living.Items.Where(replica => replica._node == node).Select(replica => replica.LagSource()).OfType<NodeId>();
        List<NodeId> distinct = [.. sources.Distinct()];
        return distinct.Exists(source => source.IsNone) ? null : distinct;
    }

    public static void OnDeleted(GroupId group, NodeId node) => GroupDeleted?.Invoke(TagsOf(group, node));

    public void Role(ReplicaRole role, Epoch epoch)
    {
        _role = (int)role;
        Interlocked.Exchange(ref _epoch, epoch.Value);
        if (role is ReplicaRole.Primary)
            return;
        Queue(0, 0);
        _hasMeasuredLag = false;
        _lags = [];
        if (_lease > 0)
            _lease = 0;
    }

    public void Lease(bool holds) => _lease = holds ? 1 : 0;

    public void Queue(int entries, long bytes)
    {
        Volatile.Write(ref _pendingEntries, entries);
        Volatile.Write(ref _pendingBytes, bytes);
    }

    public void Tokens(double usage) => _tokenUsage = usage;

    public void Lag(IReadOnlyList<(NodeId Member, long Entries)> lags)
    {
        _lags = lags;
        _hasMeasuredLag = true;
    }

    public void Committed(TimeSpan after) => CommitDuration.Record(after.TotalSeconds, _tags);

    /// <summary>
    /// Notes that the primary, or the previous link of a chain, was heard at <paramref name="now"/> after a silence. Only the longest silence of each interval is recorded, because many
    /// short ones between writes would hide it.
    /// </summary>
    public void Heard(TimeSpan silence, TimeSpan now, TimeSpan interval)
    {
        if (silence > _longestSilence)
            _longestSilence = silence;
        if (now - _silenceRecordedAt < interval)
            return;
        Silence.Record(_longestSilence.TotalSeconds, _tags);
        (_longestSilence, _silenceRecordedAt) = (TimeSpan.Zero, now);
    }

    public void Election() => Elections.Add(1, _tags);

    public void Kick() => Kicks.Add(1, _tags);

    public void Loss(long entries) => Lost.Add(entries, _tags);

    public void Refused() => Refusals.Add(1, _tags);

    public void End() => Living.Remove(this);

    /// <summary>None while the group has no leader that has measured. Null for a replica that is no member.</summary>
    private NodeId? LagSource() => (ReplicaRole)_role switch
    {
        ReplicaRole.Primary or ReplicaRole.Head => _hasMeasuredLag ? _node : default(NodeId),
        ReplicaRole.Backup or ReplicaRole.Middle or ReplicaRole.Tail => Leader(),
        ReplicaRole.Candidate or ReplicaRole.Sealed => default(NodeId),
        _ => null,
    };

    private static KeyValuePair<string, object?>[] TagsOf(GroupId group, NodeId node) =>
        [new("group", group.Name.Value), new("node", node.Value)];

    private static IEnumerable<Measurement<long>> Each(Func<ReplicaMeter, long> value) =>
        Living.Items.Select(replica => new Measurement<long>(value(replica), replica._tags));

    private static IEnumerable<Measurement<long>> BacklogItems() =>
        from replica in Living.Items
        from list in replica.Backlog is var (messages, timers, paused, parked, _) and var all
            ?
            [
                ("messages", messages), ("timers", timers), ("paused", paused), ("parked", parked),
                ("effects", all.Effects), ("failing-effects", all.FailingEffects),
            ]
            : Array.Empty<(string Name, long Count)>()
        select new Measurement<long>(list.Count, replica._tags.Append(new("list", list.Name)));

    private static IEnumerable<Measurement<double>> BacklogAges() =>
        from replica in Living.Items
        let backlog = replica.Backlog
        where backlog is not null
        select new Measurement<double>(backlog.Age.TotalSeconds, replica._tags);

    private static IEnumerable<Measurement<long>> Lags()
    {
        foreach (var replica in Living.Items)
        {
            foreach (var (member, entries) in replica._lags)
            {
                KeyValuePair<string, object?>[] tags = [.. replica._tags, new KeyValuePair<string, object?>("member", member.Value)];
                yield return new Measurement<long>(entries, tags);
            }
        }
    }
}
