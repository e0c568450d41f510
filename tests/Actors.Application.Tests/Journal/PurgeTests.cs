using System.Text;

namespace Actors.Application.Tests;

/// <summary>Deleted events and snapshots leave the data folder of an application.</summary>
public sealed class PurgeTests : JournalNode
{
    private const string Secret = "street-and-birthday";

    [Fact, Gate]
    public async Task After_a_purge_no_file_has_a_deleted_event_or_snapshot()
    {
        await StartAsync(groups: 2);
        var large = string.Concat(Enumerable.Repeat(Secret, 10_000));
        await WriteAsync(JournalPlugins.Replicated, "customer", 1, 2, Secret);
        await WriteAsync(JournalPlugins.Replicated, "order", 1, 1, large);
        await WriteAsync(JournalPlugins.Replicated, "other", 1, 1);
        var customer = await JournalAsync("customer");
        await customer.SaveSnapshotAsync("customer", 2, DateTime.UnixEpoch, Encoding.UTF8.GetBytes(large));
        await Replication.PurgeAsync(Limit, CancellationToken.None);        // moves the rows to compressed files
        await WriteAsync(JournalPlugins.Replicated, "customer", 3, 1, Secret);
        await customer.DeleteSnapshotsAsync("customer", new SnapshotRange(0, long.MaxValue, DateTime.MinValue, DateTime.MaxValue));
        await customer.DeleteAsync("customer", 3);
        await (await JournalAsync("order")).DeleteAsync("order", 1);
        Assert.Superset(new HashSet<string?> { ".sst", ".wal" }, FilesWithSecret().Select(Path.GetExtension).ToHashSet());

        await Replication.PurgeAsync(Limit, CancellationToken.None);

        Assert.Empty(FilesWithSecret());
        await StartAsync(groups: 2);
        Assert.Equal("other 1", await TextsAsync(Queries.CurrentAllEvents(Akka.Persistence.Query.Offset.NoOffset())));
    }

    private List<string> FilesWithSecret() => StoredFiles.With(Path.Combine(Folder, "n1", "store"), Secret);
}
