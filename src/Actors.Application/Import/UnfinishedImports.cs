using System.Collections.Concurrent;
using Actors.Hosting.Monitoring;
using Actors.Replication;

namespace Actors.Persistence.Import;

/// <summary>Watches the journals for which this process has no import. One of them may have stored one.</summary>
internal sealed class UnfinishedImports(List<ImportPlan> plans)
{
    private readonly ConcurrentQueue<UnfinishedImport> _watched = [];

    public IEnumerable<ImportReport> Reports => _watched.Select(each => each.Report).OfType<ImportReport>();

    /// <summary>Call it for each journal that this process starts.</summary>
    public void Watch(JournalClient journal, Jobs jobs)
    {
        if (plans.Exists(plan => plan.Options.Group == journal.Group.Id.Value))
            return;
        var import = new UnfinishedImport(new ImportTarget(journal));
        _watched.Enqueue(import);
        import.Start(jobs);
    }
}
