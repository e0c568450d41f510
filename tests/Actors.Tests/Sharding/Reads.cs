using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Tests.ShardingTests;

/// <summary>Collects the results of scans and watches.</summary>
internal static class Reads
{
    /// <summary>A test fails after it has waited this long.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>The entries of all pages as <c>KEY VALUE</c>, in the order of the scan.</summary>
    public static async Task<List<string>> ScanAllAsync(this KeyValueClient client, string prefix = "", int limit = 7)
    {
        var entries = new List<string>();
        await foreach (var page in client.ScanPagesAsync(prefix, limit: limit))
            entries.AddRange(page.Entries.Select(entry => $"{entry.Key.ToText()} {entry.Value.ToText()}"));
        return entries;
    }

    /// <summary>The first items of a watch. They must come within <see cref="Limit"/>.</summary>
    public static Task<List<T>> TakeAsync<T>(this IAsyncEnumerable<T> watch, int count) => watch.Take(count).ToListAsync().AsTask().WaitAsync(Limit);

    /// <summary>The values of the changes. Items that only report a position are left out.</summary>
    public static IAsyncEnumerable<string> Values(this IAsyncEnumerable<KeyspaceChange> watch) => watch.Where(item => !item.Change.IsPosition).Select(item => item.Change.Value.ToText());
}
