using Actors.Backups;
using Actors.Clustering;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>Clusters of one node and one name that share a target and the true time. One of them runs at a time.</summary>
internal sealed class TimelineWorld(long seed = 1) : IDisposable
{
    private static readonly BackupSelection Orders = new(BackupScope.Keyspace, "orders");

    private TimeSpan _startedAt;
    private TimeSpan _clockError;
    private int _starts;

    public SimBucket Bucket { get; } = new();

    public SimCluster Cluster { get; private set; } = null!;

    public TimeSpan? IncrementEvery { get; init; } = TimeSpan.FromSeconds(3);

    public IClusterAdmin Admin => Cluster["n1"].Admin;

    public DateTimeOffset TrueTime => Cluster["n1"].Node.Time.GetUtcNow() - _clockError;

    private KeyValueClient Keys => new(Cluster["n1"].Node.Replication.FindKeyspace(Orders.Name)!.Keys);

    /// <summary>Ends the running cluster, and starts another one.</summary>
    /// <param name="disk">Null for an empty one.</param>
    /// <param name="restore">The settings <c>actors.restore-*</c>; null for none.</param>
    public void Start(SortedTable[]? disk = null, RestoreOptions? restore = null)
    {
        _startedAt += (Cluster?.Simulation.Now ?? TimeSpan.Zero) + TimeSpan.FromSeconds(10);
        Cluster?.Dispose();
        var settings = SimSettings.Of(1).WithKeyspace(Orders.Name, shards: 1, group => group with { MinInView = 1 });
        Cluster = new SimCluster(1000 * seed + ++_starts, settings with { Parts = parts => parts with { Backups = PlanOf(parts) } });
        SimDefinitions.AddTo(Cluster);
        SetClock(TimeSpan.Zero);
        var node = Cluster.Add("n1");
        if (disk is not null)
            node.StartFrom(disk);
        Cluster.Wait(15);

        BackupPlan PlanOf(NodeParts parts)
        {
            var target = Bucket.From(Cluster!.Simulation, parts.Time);
            var plan = new BackupPlan { To = target, Every = TimeSpan.FromDays(1), IncrementEvery = IncrementEvery };
            return restore is null ? plan : plan with { RestoreFrom = target, Restore = restore };
        }
    }

    /// <summary>Returns the disk.</summary>
    public SortedTable[] Stop() => Cluster["n1"].TakeImage();

    public void SetClock(TimeSpan error)
    {
        _clockError = error;
        Cluster.MachineAt("n1").Clock.WallOffset = _startedAt + error;
    }

    /// <summary>Writes the value, and returns an increment that has it.</summary>
    public Manifest Save(string value)
    {
        Assert.Equal("", Cluster.Await(Keys.TryPutAsync("key", value)).Error);
        var running = PointOrder.NumberOf(Increments().LastGoodId) + 1;
        Cluster.Require("An Increment Succeeds", Waiting, TimeSpan.FromSeconds(30));
        var (path, file) = Bucket.Files.Single(each => each.Key.EndsWith($"{Increments().LastGoodId}.json", StringComparison.Ordinal));
        return Manifest.Decode(path, file);

        BackupRecord Increments() => BackupRecord.In(Cluster.Root, BackupRecord.IncrementsKey);

        string? Waiting() => PointOrder.NumberOf(Increments().LastGoodId) > running ? null : $"{Increments()}";
    }

    public BackupSummary BackUp(TimeSpan? keep = null) => Cluster.Await(Admin.BackupAsync(Admin.Backups!, new() { Keep = keep }));

    /// <summary>The value, or why the cluster waits for its restore.</summary>
    public string Read() => Admin.BackupStatus.AwaitedRestore is [_, ..] why ? why : Cluster.Await(Keys.TryGetAsync("key")).Value.ToText();

    /// <summary>Starts an empty cluster with these settings. Returns its value, or the refusal.</summary>
    public string RestoreInNewCluster(RestoreOptions options)
    {
        Start(disk: null, options);
        return Read();
    }

    /// <summary>Replaces the keyspace of the running cluster. Returns its value, or the refusal.</summary>
    public string Replace(RestoreOptions options)
    {
        var restore = Admin.RestoreAsync(Admin.Backups!, options with { Selection = Orders, Replace = true });
        Assert.True(Cluster.Ends(restore, TimeSpan.FromMinutes(1)));
        return restore.Exception?.InnerException?.Message ?? Read();
    }

    public void CutOff(string path) => Bucket.Files[path] = Bucket.Files[path][..20];

    public void Dispose() => Cluster?.Dispose();
}
