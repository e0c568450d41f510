using System.Diagnostics;
using Actors.Membership;
using Actors.Replication.Client;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>The result of a purge that every member has completed.</summary>
/// <param name="Groups">The groups, also those of shards and journals.</param>
/// <param name="Nodes">Their members.</param>
/// <param name="Remains">
/// One line for each place that a purge does not change and that may still have deleted data: a quarantine, a removed node, or entries that
/// were put aside after an accepted loss.
/// </param>
public sealed record PurgeResult(IReadOnlyList<GroupId> Groups, IReadOnlyList<NodeId> Nodes, IReadOnlyList<string> Remains);

/// <summary>What a purge must clean.</summary>
/// <param name="Obstacles">One line for each part that it cannot clean. The purge cleans the groups, and then fails.</param>
internal sealed record PurgeScope(IReadOnlyList<GroupHandle> Groups, IReadOnlyList<string> Obstacles);

/// <summary>Asks groups to purge, and waits until each member reports that its files are clean.</summary>
/// <param name="nodes">All nodes of the cluster.</param>
/// <param name="timeout">How long the members may take.</param>
/// <param name="cancellation">Stops the waiting.</param>
internal sealed class Purge(IReadOnlyList<NodeId> nodes, TimeSpan timeout, CancellationToken cancellation)
{
    /// <summary>The label with the names of a node's quarantines.</summary>
    public const string QuarantinesLabel = "quarantines";

    private const int NamedGroups = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StatusLimit = TimeSpan.FromSeconds(1);

    private readonly long _start = Stopwatch.GetTimestamp();

    /// <exception cref="OperationFailedException">A member has not completed the purge.</exception>
    public async Task<PurgeResult> RunAsync(PurgeScope scope)
    {
        var reports = await Task.WhenAll(scope.Groups.OrderBy(group => group.Id).Select(RunAsync)).ConfigureAwait(false);
        var quarantines = reports.SelectMany(report => report.Statuses)
            .Where(status => status.Labels.GetValueOrDefault(QuarantinesLabel) is { Length: > 0 })
            .DistinctBy(status => status.Node)
            .Select(status => $"{status.Node} has {status.Labels[QuarantinesLabel]} in its data folder");
        var idle =
            nodes.Where(node => reports.All(report => !report.Members.Contains(node) && report.Of(node)?.Purge is { HasData: false }))
            .Select(node => $"{node} is in no group, so its files are not purged of copies that it has deleted");
        List<string> remains = [.. quarantines, .. Lines(reports, RemainsOf, NamedGroups), .. idle];
        List<string> open = [.. scope.Obstacles, .. Lines(reports, report => report.Failures, named: int.MaxValue)];
        if (open.Count > 0)
            throw new OperationFailedException(Outcome.Unknown, $"the purge is not complete: {string.Join("; ", [.. open, .. remains])}");
        return new PurgeResult([.. reports.Select(r => r.Group)], [.. reports.SelectMany(r => r.Members).Distinct().Order()], remains);
    }

    private async Task<Report> RunAsync(GroupHandle group)
    {
        var report = new Report(group.Id);
        var (index, refusal) = await BeginAsync(group).ConfigureAwait(false);
        var begunAt = group.Time.GetTimestamp();     // a journal may have waited for its projections
        for (var heardAt = group.Time.GetTimestamp(); ; await Task.Delay(Pause, cancellation).ConfigureAwait(false))
        {
            report.Add(await group.StatusAsync(StatusLimit, asksAll: true).ConfigureAwait(false), index);
            var open = report.Members.Except(report.Done).ToList();
            var working = open.Where(node => report.Of(node) is { Role: not ReplicaRole.OutOfService, Purge.Failure: "" }).ToList();
            if (working.Count > 0)
                heardAt = group.Time.GetTimestamp();
            if (refusal is not null)
                return report with { Failures = [.. open.Except(working).Select(node => Why(report, node)), refusal] };
            if (report.Members.Count > 0 && open.Count == 0)
                return report;
            if (group.Time.GetElapsedTime(heardAt) > GroupOperations.AbsenceLimit || group.Time.GetElapsedTime(begunAt) > timeout)
                return report with { Failures = open.Count > 0 ? [.. open.Select(node => Why(report, node))] : ["no member answers"] };
        }
    }

    // A group that was just founded or upgraded reaches the level of purges within moments.
    private async Task<(long Index, string? Refusal)> BeginAsync(GroupHandle group)
    {
        while (true)
        {
            try
            {
                return (await group.Operations.BeginPurgeAsync(cancellation).ConfigureAwait(false), null);
            }
            catch (OperationFailedException e) when (e.Outcome is not Outcome.Failed)
            {
                return (long.MaxValue, e.Message);
            }
            catch (OperationFailedException) when (Stopwatch.GetElapsedTime(_start) > GroupOperations.AbsenceLimit)
            {
                return (long.MaxValue, $"a group can purge when all its nodes have run {VersionNames.Own} together");
            }
            catch (OperationFailedException)
            {
                await Task.Delay(Pause, cancellation).ConfigureAwait(false);
            }
        }
    }

    private string Why(Report report, NodeId node) => report.Of(node) switch
    {
        null => $"{node} does not answer",
        { Role: ReplicaRole.OutOfService } => $"{node} is out of service",
        { Purge: null } => $"{node} runs a version that cannot purge",
        { Purge.Failure: { Length: > 0 } failure } => $"{node} has failed: {failure}",
        _ => $"{node} has not finished within {timeout.TotalSeconds} s, and may wait for a backup or a state transfer",
    };

    private IEnumerable<string> RemainsOf(Report report)
    {
        foreach (var node in nodes)
        {
            var isMember = report.Members.Contains(node);
            if (report.Of(node) is { Purge.Aside: > 0 })
                yield return $"{node} keeps entries that it has put aside after an accepted loss";
            else if (!isMember && report.Of(node) is { Purge.HasData: true })
                yield return $"{node} was removed and still has its data";
            else if (!isMember && report.Of(node)?.Purge is null)
                yield return $"{node} is no member and cannot be asked: if it was removed, it still has its data";
        }
    }

    /// <summary>Each text once, with the groups that it holds for.</summary>
    private static List<string> Lines(Report[] reports, Func<Report, IEnumerable<string>> texts, int named) =>
    [
        .. from report in reports
           from text in texts(report)
           group report.Group by text into same
           let rest = same.Count() - named
           select $"{same.Key} ({string.Join(", ", same.Take(named))}{(rest > 0 ? $" and {rest} more groups" : "")})",
    ];

    /// <summary>What the nodes have said about one group.</summary>
    private sealed record Report(GroupId Group)
    {
        /// <summary>The answers to the last question.</summary>
        public IReadOnlyList<ReplicaStatus> Statuses { get; private set; } = [];

        /// <summary>The nodes that belong to the group, also those that are left out of the view for now.</summary>
        public IReadOnlyList<NodeId> Members { get; private set; } = [];

        public HashSet<NodeId> Done { get; } = [];

        public IReadOnlyList<string> Failures { get; init; } = [];

        public ReplicaStatus? Of(NodeId node) => Statuses.FirstOrDefault(status => status.Node == node);

        public void Add(IReadOnlyList<ReplicaStatus> statuses, long index)
        {
            Statuses = statuses;
            if (statuses.Where(status => status.Members.Count > 0).MaxBy(status => (status.LastEpoch, status.LastIndex)) is { } latest)
                Members = [.. latest.Nodes.Union(latest.Members).Union(latest.Learners)];
            Done.UnionWith(statuses.Where(status => status.Purge?.Index >= index).Select(status => status.Node));
        }
    }
}
