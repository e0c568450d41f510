namespace Actors.Hosting.Projections;

/// <summary>Chooses the nodes for the slices of a projection.</summary>
internal static class SlicePlacement
{
    /// <summary>For this time after a slice has failed on a node, no slice moves there only to even the load.</summary>
    private static readonly TimeSpan Suspicion = TimeSpan.FromMinutes(10);

    /// <summary>The node of a slice, unless that is gone or has two slices more than another one. Empty when there is none.</summary>
    public static string Balanced(ProjectionRecord record, SliceRecord slice, DateTimeOffset now)
    {
        var workers = FittingWorkers(record);
        var idlest = workers.Where(worker => !(now - worker.FailedAt < Suspicion)).MinBy(worker => LoadOf(record, worker.Node))?.Node;
        if (!workers.Exists(worker => worker.Node == slice.Node))
            return idlest ?? AfterFailure(record);
        return idlest is not null && LoadOf(record, slice.Node) > LoadOf(record, idlest) + 1 ? idlest : slice.Node;
    }

    /// <summary>The node whose last failure is the oldest. So a failing slice tries each node in turn.</summary>
    public static string AfterFailure(ProjectionRecord record) => FittingWorkers(record)
        .OrderBy(worker => worker.FailedAt).ThenBy(worker => LoadOf(record, worker.Node)).FirstOrDefault()?.Node ?? "";

    private static List<WorkerRecord> FittingWorkers(ProjectionRecord record) =>
        record.Workers.FindAll(worker => worker.Shape == record.Shape);

    private static int LoadOf(ProjectionRecord record, string node) => record.Slices.Count(slice => slice.Node == node);
}
