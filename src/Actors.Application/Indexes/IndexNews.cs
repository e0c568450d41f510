using System.Collections.Concurrent;
using Actors.Persistence;
using Actors.Persistence.IndexStore;
using Actors.Replication;

namespace Actors.Indexes;

/// <summary>One watch of each group serves the builders and the live lists of a node.</summary>
internal sealed class IndexNews(Jobs jobs)
{
    private readonly ConcurrentDictionary<JournalClient, JournalNews> _groups = [];

    public JournalNews Of(JournalClient group) =>
        _groups.GetOrAdd(group, static (group, jobs) => new JournalNews(group, jobs, IndexKeys.Catalog), jobs);
}
