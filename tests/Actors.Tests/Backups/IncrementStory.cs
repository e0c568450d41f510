using Actors.Backups;
using Actors.Clustering;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>The steps of stories about a cluster that saves an increment every few seconds.</summary>
public abstract class IncrementStory : BackupStory
{
    private protected static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private protected static readonly SimSettings Small = SimSettings.Of(3).WithCopies("stock").WithKeyspace("orders", shards: 2);

    /// <summary>For stories that take many minutes.</summary>
    private protected static readonly SimSettings Alone =
        SimSettings.Of(1).WithMembers("stock", SimSettings.Names(1), group => group with { MinInView = 1 });

    private protected BackupRecord Increments => BackupRecord.In(Cluster.Root, BackupRecord.IncrementsKey);

    private protected DateTimeOffset Now => Cluster.Running.First().Node.Time.GetUtcNow();

    /// <summary>Of all clusters, oldest first.</summary>
    private protected List<Manifest> Points =>
    [
        .. Bucket.Files.Where(file => file.Key.EndsWith(Manifest.Extension, StringComparison.Ordinal))
            .Select(file => Manifest.Decode(file.Key, file.Value)).OrderBy(point => point.Id, StringComparer.Ordinal),
    ];

    private protected static bool IsWhole(Manifest increment, string part) =>
        increment.Parts.Single(each => each.Name == part).Replaced is not null;

    private protected void BeginWithIncrements(Func<BackupPlan, BackupPlan>? change = null, SimSettings? settings = null) =>
        Begin(settings ?? Small, to =>
        {
            var plan = new BackupPlan { To = to, Every = TimeSpan.FromDays(1), IncrementEvery = Interval };
            return change?.Invoke(plan) ?? plan;
        });

    /// <summary>Returns an increment that has begun after the call.</summary>
    private protected Manifest NextPoint()
    {
        var after = Points.Select(point => point.Time).Append(Now).Max();
        Cluster.Require("An Increment Succeeds", () => Increments.LastGoodTime > after ? null : $"{Increments}", TimeSpan.FromMinutes(7));
        return Bucket.ChainOf(Increments.LastGoodId).Point;
    }

    /// <summary>Writes the value everywhere. Returns the next increment.</summary>
    private protected Manifest Save(string value)
    {
        Cluster.Write(value);
        return NextPoint();
    }

    private protected BackupSummary RestoreInNewCluster(RestoreOptions? options = null)
    {
        Begin(Small);
        return Cluster.Await(Restore(options));
    }
}
