using System.Diagnostics;
using Actors.Membership;
using Actors.Replication.Client;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>The result of a purge that every member has completed.</summary>
/// <param name="Groups">The groups, also those of shards and journals.</param>
/// <param name="Nodes">Their members.</param>
/// <param name="Remains">
/// One line for each place that may have copies of an erased entity's data, and has not deleted them yet. Such are topics, and the stored
/// replies of other entities. The erasures are complete only when it is empty.
/// </param>
public sealed record PurgeResult(IReadOnlyList<GroupId> Groups, IReadOnlyList<NodeId> Nodes, IReadOnlyList<string> Remains);

/// <summary>What a purge must clean.</summary>
/// <param name="Obstacles">One line for each part that it cannot clean. The purge cleans the groups, and then fails.</param>
internal sealed record PurgeScope(IReadOnlyList<GroupHandle> Groups, IReadOnlyList<string> Obstacles);

/// <summary>Wraps an operator's purge, so that the holders of erased data outside of the groups' files are asked too.</summary>
/// <param name="purge">Cleans the files. It gets a line for each holder that has not confirmed, and fails if there is one.</param>
internal delegate Task<PurgeResult> PurgeWrapper(Func<IReadOnlyList<string>, Task<PurgeResult>> purge, CancellationToken cancellation);

/// <summary>Asks groups to purge, and waits until each member reports that its files are clean.</summary>
/// <param name="nodes">All nodes of the cluster.</param>
/// <param name="timeout">How long the members may take.</param>
/// <param name="cancellation">Stops the waiting.</param>
internal sealed class Purge(IReadOnlyList<NodeId> nodes, TimeSpan timeout, CancellationToken cancellation)
{
    /// <summary>The label with the names of a node's quarantines.</summary>
    public const string QuarantinesLabel = "quarantines";

    /// <summary>The label of a node in no group. It is <see cref="IdleAndClean"/> when its files have nothing of earlier copies.</summary>
    public const string IdleLabel = "idle";

    public const string IdleAndClean = "purged";

    private const int NamedGroups = 5;
    private const string NoAnswer = "no member answers";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StatusLimit = TimeSpan.FromSeconds(1);

    private readonly Dictionary<GroupId, Report> _paced = [];
    private long _start = Stopwatch.GetTimestamp();

    /// <exception cref="OperationFailedException">A member has not completed the purge.</exception>
    public async Task<PurgeResult> RunAsync(PurgeScope scope) =>
        Conclude(scope, await Task.WhenAll(scope.Groups.OrderBy(group => group.Id).Select(RunAsync)).ConfigureAwait(false));

    /// <summary>Lets one node at a time write its files again. A call after a failure continues with the other nodes.</summary>
    /// <inheritdoc cref="RunAsync(PurgeScope)" path="/exception"/>
    public async Task<PurgeResult> RunPacedAsync(PurgeScope scope)
    {
        _start = Stopwatch.GetTimestamp();
        var groups = scope.Groups.OrderBy(group => group.Id).ToList();
        var reports = await Task.WhenAll(groups.Select(ResumeAsync)).ConfigureAwait(false);
        foreach (var report in reports.Where(each => each.HasBegun))
            _paced[report.Group] = report;
        foreach (var node in reports.SelectMany(report => report.Open).Distinct().Order().ToList())
            await Task.WhenAll(groups.Zip(reports, (group, report) => GiveTurnAsync(group, report, node))).ConfigureAwait(false);
        foreach (var report in reports.Where(each => each.Failures.Count == 0))
            report.Failures.AddRange(report.Members.Count > 0 ? report.Open.Select(node => $"{node} has joined meanwhile") : [NoAnswer]);
        return Conclude(scope, reports);
    }

    private PurgeResult Conclude(PurgeScope scope, Report[] reports)
    {
        var quarantines = reports.SelectMany(report => report.Statuses)
            .Where(status => status.Labels.GetValueOrDefault(QuarantinesLabel) is { Length: > 0 })
            .DistinctBy(status => status.Node)
            .Select(status => $"{status.Node} has {status.Labels[QuarantinesLabel]} in its data folder");
        var idle = nodes.Where(node => reports.Length > 0 && reports.All(report => report.IsIdleAndUnclean(node)))
            .Select(node => $"{node} is in no group, and has not yet purged its files of the copies that it has deleted");
        List<string> open =
        [
            .. scope.Obstacles, .. Lines(reports, report => report.Failures, named: int.MaxValue), .. quarantines,
            .. Lines(reports, RemainsOf, NamedGroups), .. idle,
        ];
        if (open.Count > 0)
            throw new OperationFailedException(Outcome.Unknown, $"the purge is not complete: {string.Join("; ", open)}");
        var members = reports.SelectMany(report => report.Members).Distinct().Order();
        return new PurgeResult([.. reports.Select(report => report.Group)], [.. members], Remains: []);
    }

    private async Task<Report> RunAsync(GroupHandle group)
    {
        var report = await BeginAsync(group, Operation.Purge).ConfigureAwait(false);
        if (report.HasBegun)
            await AwaitAsync(group, report, isAwaited: _ => true).ConfigureAwait(false);
        return report;
    }

    private async Task<Report> ResumeAsync(GroupHandle group)
    {
        var report = _paced.GetValueOrDefault(group.Id) ?? await BeginAsync(group, Operation.PacedPurge).ConfigureAwait(false);
        if (!report.HasBegun)
            return report;
        report.Failures.Clear();
        await AskAsync(group, report).ConfigureAwait(false);
        return report;
    }

    private async Task GiveTurnAsync(GroupHandle group, Report report, NodeId node)
    {
        if (!report.HasBegun || !report.Open.Contains(node))
            return;
        await group.Operations.OperateAsync(Operation.PurgeTurn(node.Value), cancellation).ConfigureAwait(false);
        await AwaitAsync(group, report, member => member == node).ConfigureAwait(false);

        // Otherwise it would begin when it is back, perhaps beside another node.
        if (report.Open.Contains(node))
            await group.Operations.OperateAsync(Operation.PurgeTurn(node: ""), cancellation).ConfigureAwait(false);
    }

    private async Task AwaitAsync(GroupHandle group, Report report, Func<NodeId, bool> isAwaited)
    {
        var begunAt = group.Time.GetTimestamp();     // a journal may have waited for its projections
        for (var heardAt = begunAt; ; await Task.Delay(Pause, cancellation).ConfigureAwait(false))
        {
            await AskAsync(group, report).ConfigureAwait(false);
            var open = report.Open.Where(isAwaited).ToList();
            if (open.Exists(report.IsWorking))
                heardAt = group.Time.GetTimestamp();
            if (report.Members.Count > 0 && open.Count == 0)
                return;
            if (group.Time.GetElapsedTime(heardAt) > GroupOperations.AbsenceLimit || group.Time.GetElapsedTime(begunAt) > timeout)
            {
                report.Failures.AddRange(open.Count > 0 ? open.Select(node => Why(report, node)) : [NoAnswer]);
                return;
            }
        }
    }

    private static async Task AskAsync(GroupHandle group, Report report) =>
        report.Add(await group.StatusAsync(StatusLimit, asksAll: true).ConfigureAwait(false));

    // A group that was just founded or upgraded reaches the level of purges within moments.
    private async Task<Report> BeginAsync(GroupHandle group, Func<ReadOnlyMemory<byte>, Operation> stepAt)
    {
        while (true)
        {
            try
            {
                return new Report(group.Id, await group.Operations.BeginPurgeAsync(stepAt, cancellation).ConfigureAwait(false));
            }
            catch (OperationFailedException e) when (e.Outcome is not Outcome.Failed)
            {
                return await RefusedAsync(group, e.Message).ConfigureAwait(false);
            }
            catch (OperationFailedException) when (Stopwatch.GetElapsedTime(_start) > GroupOperations.AbsenceLimit)
            {
                var refusal = $"a group can purge when all its nodes have run {VersionNames.Own} together";
                return await RefusedAsync(group, refusal).ConfigureAwait(false);
            }
            catch (OperationFailedException)
            {
                await Task.Delay(Pause, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<Report> RefusedAsync(GroupHandle group, string refusal)
    {
        var report = new Report(group.Id, index: null);
        await AskAsync(group, report).ConfigureAwait(false);
        report.Failures.AddRange([.. report.Open.Where(node => !report.IsWorking(node)).Select(node => Why(report, node)), refusal]);
        return report;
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
    /// <param name="index">That of the purge's last entry; null when the group has refused it.</param>
    private sealed class Report(GroupId group, long? index)
    {
        private readonly HashSet<NodeId> _done = [];

        public GroupId Group => group;

        public bool HasBegun => index is not null;

        /// <summary>The answers to the last question.</summary>
        public IReadOnlyList<ReplicaStatus> Statuses { get; private set; } = [];

        /// <summary>The nodes that belong to the group, also those that are left out of the view for now.</summary>
        public IReadOnlyList<NodeId> Members { get; private set; } = [];

        public IEnumerable<NodeId> Open => Members.Except(_done);

        public List<string> Failures { get; } = [];

        public bool IsWorking(NodeId node) => Of(node) is { Role: not ReplicaRole.OutOfService, Purge.Failure: "" };

        public bool IsIdleAndUnclean(NodeId node) => !Members.Contains(node)
            && Of(node) is { Purge.HasData: false } idle && idle.Labels.GetValueOrDefault(IdleLabel) != IdleAndClean;

        public ReplicaStatus? Of(NodeId node) => Statuses.FirstOrDefault(status => status.Node == node);

        public void Add(IReadOnlyList<ReplicaStatus> statuses)
        {
            Statuses = statuses;
            if (statuses.Where(status => status.Members.Count > 0).MaxBy(status => (status.LastEpoch, status.LastIndex)) is { } latest)
                Members = [.. latest.Nodes.Union(latest.Members).Union(latest.Learners)];
            _done.UnionWith(statuses.Where(status => status.Purge?.Index >= index).Select(status => status.Node));
        }
    }
}
