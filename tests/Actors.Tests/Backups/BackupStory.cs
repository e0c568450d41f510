using Actors.Backups;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>The steps of stories in which one cluster after the other uses the same target.</summary>
public abstract class BackupStory : IDisposable
{
    private protected static readonly BackupSelection Orders = new(BackupScope.Keyspace, "orders");

    private int _clusters;

    private protected SimBucket Bucket { get; } = new();

    private protected SimCluster Cluster { get; private set; } = null!;

    private protected List<string> Chunks => [.. Bucket.Files.Keys.Where(IsChunk)];

    public void Dispose()
    {
        Cluster?.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static bool IsChunk(string path) => path.Contains("/chunks/", StringComparison.Ordinal);

    /// <summary>The nodes know only this <see cref="GroupLevel"/>.</summary>
    private protected static SimSettings AtLevel(int level, SimSettings settings) =>
        settings with { Parts = parts => parts with { Environment = shipped => shipped with { LevelKnown = level } } };

    /// <summary>Begins a new cluster, a day after the last one.</summary>
    private protected void Begin(SimSettings? settings = null, Func<BackupRepository, BackupPlan>? plan = null, Action? before = null)
    {
        Cluster?.Dispose();
        settings ??= ClusterStory.Shop(3);
        Cluster = new SimCluster(++_clusters, settings with
        {
            Parts = parts => settings.Parts(parts) with { Backups = plan?.Invoke(Bucket.From(Cluster!.Simulation, parts.Time)) ?? new() },
        });
        SimDefinitions.AddTo(Cluster);
        before?.Invoke();
        foreach (var node in settings.FirstNodes)
        {
            Cluster.MachineAt(node.Value).Clock.WallOffset = TimeSpan.FromDays(_clusters);
            Cluster.Add(node.Value);
        }

        Cluster.Wait(15);
    }

    private protected List<SortedTable[]> TakeImages()
    {
        var images = Cluster.Members.Select(member => member.TakeImage()).ToList();
        Cluster.Members.ToList().ForEach(member => member.Start());
        Cluster.Wait(15);
        return images;
    }

    /// <summary>Starts all nodes from these images in a network of their own, a day after the last cluster.</summary>
    private protected void BeginFrom(List<SortedTable[]> images)
    {
        var settings = Cluster.Settings;
        Cluster.Dispose();
        Cluster = new SimCluster(++_clusters, settings);
        SimDefinitions.AddTo(Cluster);
        foreach (var (node, image) in settings.FirstNodes.Zip(images))
        {
            Cluster.MachineAt(node.Value).Clock.WallOffset = TimeSpan.FromDays(_clusters);
            Cluster.Add(node.Value).StartFrom(image);
        }

        Cluster.Wait(15);
    }

    /// <summary>Begins a cluster, writes "saved" everywhere, and backs it up.</summary>
    private protected BackupSummary BeginAndBackUp()
    {
        Begin();
        Cluster.Write("saved");
        return Cluster.Await(BackUp());
    }

    private protected Task<BackupSummary> BackUp(BackupOptions? options = null, string at = "n1") =>
        Cluster[at].Admin.BackupAsync(Bucket.From(Cluster.Simulation, Cluster[at].Node.Time), options ?? new());

    private protected Task<BackupSummary> Restore(RestoreOptions? options = null, string at = "n1") =>
        Cluster[at].Admin.RestoreAsync(Bucket.From(Cluster.Simulation, Cluster[at].Node.Time), options ?? new());

    private protected KeyValueClient Keys(string name, string at = "n2") =>
        new(Cluster[at].Node.Replication.FindKeyspace(name)?.Keys ?? Cluster[at].Node.Replication.Group(new GroupId(name)));

    /// <summary>The value or the error.</summary>
    private protected string Get(string name, string key = "k1")
    {
        var read = Cluster.Await(Keys(name).TryGetAsync(key));
        return read.Error + read.Value.ToText();
    }

    private protected long Put(string name, string key, string value)
    {
        var written = Cluster.Await(Keys(name).TryPutAsync(key, value));
        Assert.Equal("", written.Error);
        return written.Revision;
    }

    private protected void ShouldFail(Task task, string line) =>
        Assert.Matches($"^{line}$", Assert.Throws<OperationFailedException>(() => Cluster.Await(task)).Message);

    private protected void ShouldHaveWholeBackups(int count) =>
        Assert.Equal(Enumerable.Repeat("", count), Cluster.Await(Bucket.Direct.CheckAsync()).Select(backup => backup.Damage));

    /// <summary>Cancels a restore when it has closed its groups, and has read all chunks but the last one for the second time.</summary>
    private protected void Interrupt(RestoreOptions options)
    {
        using var cancellation = new CancellationTokenSource();
        var source = Bucket.From(Cluster.Simulation, Cluster["n1"].Node.Time);
        var restore = Cluster["n1"].Admin.RestoreAsync(source, options, null, cancellation.Token);
        var reads = new List<string>();
        RunUntilRequest(IsLastRead, seconds: 3);
        Cluster.Wait(1);
        Cluster.Simulation.After(TimeSpan.Zero, cancellation.Cancel);
        Assert.ThrowsAny<OperationCanceledException>(() => Cluster.Await(restore));

        bool IsLastRead(string verb, string path)
        {
            if (!IsChunk(path))
                return false;
            reads.Add(path);
            return reads.Count == 2 * reads.Distinct().Count();
        }
    }

    private protected void Lead(string group, string node)
    {
        var replicas = Cluster.Await(Cluster["n1"].Admin.StatusAsync(new GroupId(group)));
        if (replicas.Single(ReplicaStatus.Leads).Node.Value != node)
            Cluster.Await(Cluster["n1"].Admin.HandOverAsync(new GroupId(group), new NodeId(node)));
    }

    /// <summary>Runs until the target gets such a request. That one takes effect after <paramref name="seconds"/>.</summary>
    private protected void RunUntilRequest(Func<string, string, bool> isWanted, double seconds = 0)
    {
        var isSeen = false;
        Bucket.OnRequest = (verb, path) => TimeSpan.FromSeconds(!isSeen && (isSeen = isWanted(verb, path)) ? seconds : 0);
        Cluster.Simulation.RunUntil(() => isSeen, TimeSpan.FromMinutes(1));
    }
}
