using Actors.Backups;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;
using Akka.Hosting;

namespace Actors.Benchmarks.Ageing;

/// <summary>Data of one kind that turns over: each operation adds an item, and an old item goes.</summary>
/// <remarks>The gate compiles this folder too, so it uses nothing else of the benchmarks but their exception.</remarks>
internal abstract class Subject
{
    /// <summary>The name of the subject's group or keyspace.</summary>
    public const string Part = "aged";

    private const int MostBursts = 10;

    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(10);

    private static readonly OrderedDictionary<string, Func<Subject>> All = new()
    {
        ["tokens"] = () => new TokenSubject(),
        ["sessions"] = () => new SessionSubject(),
        ["expiring-keys"] = () => new ExpiringKeySubject(),
        ["watches"] = () => new WatchSubject(),
        ["backups"] = () => new BackupSubject(),
        ["increments"] = () => new IncrementSubject(),
        ["timers"] = () => new TimerSubject(),
        ["channels"] = () => new ChannelSubject(),
        ["effects"] = () => new EffectSubject(),
        ["shard-keys"] = () => new ShardKeySubject(),
        ["queue"] = () => new QueueSubject(hasManyQueues: false),
        ["many-queues"] = () => new QueueSubject(hasManyQueues: true),
        ["tagged-events"] = () => new TaggedEventSubject(),
        ["snapshots"] = () => new SnapshotSubject(),
        ["kept-events"] = () => new KeptEventSubject(),
        ["entity-receipts"] = () => new EntityReceiptSubject(),
        ["entity-channels"] = () => new EntityChannelSubject(),
        ["entity-timers"] = () => new EntityTimerSubject(),
        ["entity-erasures"] = () => new EntityErasureSubject(),
        ["roster"] = () => new RosterSubject(),
        ["leases"] = () => new LeaseSubject(),
        ["broadcast-log"] = () => new BroadcastLogSubject(),
        ["invalidations"] = () => new InvalidationSubject(),
    };

    private long _operations;

    public static IEnumerable<string> Names => All.Keys;

    /// <summary>The items that exist at a time, and so the operations of one turnover.</summary>
    public int Live { get; protected set; }

    /// <summary>Every turnover has the same bursts of operations. So the nodes batch alike, however busy the machine is.</summary>
    public int Bursts => Math.Min(MostBursts, Live);

    /// <summary>True when items go after their retention. Otherwise each operation removes one, once all live items exist.</summary>
    public virtual bool ExpiresByTime => false;

    /// <summary>Where a backup has the items. Null when backups leave them out.</summary>
    public virtual BackupSelection? Saved => new(BackupScope.Keyspace, Part);

    /// <summary>How many rows stay when the items have gone by themselves. Null when they stay until the next operations.</summary>
    public virtual long? RowsAtRest => null;

    /// <summary>A group of the cluster itself that has the items. The status leaves such groups out.</summary>
    public virtual GroupId? SystemGroup => null;

    /// <summary>Random bytes, which no compression hides.</summary>
    protected static byte[] Payload { get; } = NewPayload();

    protected TimeSpan Retention { get; private set; }

    protected ActorSystem System { get; private set; } = null!;

    protected IReplication Replication => System.GetReplication();

    /// <summary>Makes each operation count as so many items. A subject with dear operations has fewer of them.</summary>
    protected virtual int Weight => 1;

    public static Subject Create(string name, int live, TimeSpan retention)
    {
        if (!All.TryGetValue(name, out var create))
            throw new BenchmarkException($"--subjects: '{name}' is none of {string.Join(", ", Names)}");
        var subject = create();
        subject.Live = Math.Max(1, live / subject.Weight);
        subject.Retention = retention;
        return subject;
    }

    public virtual void AddTo(ReplicationOptions options)
    {
    }

    public virtual void AddTo(AkkaConfigurationBuilder akka)
    {
    }

    /// <summary>Runs the first operation, which waits for the groups and compiles the code.</summary>
    public async Task StartAsync(ActorSystem system)
    {
        System = system;
        await PrepareAsync();
        await OperateAsync(_operations++);
    }

    /// <summary>Replaces all live items. That takes one retention, or longer on a busy machine.</summary>
    public async Task TurnOverAsync()
    {
        for (var burst = 0; burst < Bursts; burst++)
            await BurstAsync();
    }

    public Task BurstAsync() => Task.WhenAll(
        [Task.Delay(Retention / Bursts), .. Enumerable.Range(0, Live / Bursts).Select(_ => OperateAsync(_operations++))]);

    /// <summary>Waits for the items that are under way. Their number depends on the speed of the machine.</summary>
    public virtual Task DrainAsync() => Task.CompletedTask;

    /// <summary>Checks what the operations could not check themselves.</summary>
    public virtual Task FinishAsync() => DrainAsync();

    protected static void Require(bool holds, string otherwise)
    {
        if (!holds)
            throw new BenchmarkException(otherwise);
    }

    protected virtual Task PrepareAsync() => Task.CompletedTask;

    /// <param name="number">Counts from 0. The operation with the number <c>number - Live</c> has ended.</param>
    protected abstract Task OperateAsync(long number);

    /// <summary>Cuts each retention of a group, and its log.</summary>
    protected GroupSettings Shortened(GroupSettings group) => group with
    {
        TokenRetention = Retention,
        EventsKept = Math.Max(Live, 100),
        LogLimitBytes = 4 << 20,
        StateFlushInterval = Retention / MostBursts,

        // On a busy machine, a replica is silent for seconds while it compiles the code of its first command.
        ElectionTimeout = group.InitialMembers.Count > 1 ? LongestSilence : group.ElectionTimeout,
        KickAfter = LongestSilence,
    };

    private static byte[] NewPayload()
    {
        var payload = new byte[500];
        new Random(1).NextBytes(payload);
        return payload;
    }
}
