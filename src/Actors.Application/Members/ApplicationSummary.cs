using Actors.Hosting.Monitoring;

namespace Actors.Hosting.Http;

/// <summary>A member as the Akka cluster of this node has it.</summary>
/// <param name="IsNode">True when the name is that of a node with a disk.</param>
internal sealed record KnownMember(string Run, string Name, string Address, string Status, bool IsReachable, bool IsNode);

/// <summary>Puts the reports of several processes together.</summary>
internal static class ApplicationSummary
{
    private const int MaxEvictions = 32;

    /// <param name="reports">By the names of the processes that have answered. This node's own is the first.</param>
    public static ApplicationDocument Of(IReadOnlyList<KnownMember> members, IReadOnlyList<(string Name, ProcessReport Report)> reports)
    {
        List<ProcessEntry> processes =
        [
            .. from each in reports
               orderby each.Report.IsClient, each.Name.Length, each.Name
               let usage = each.Report.Usage
               select new ProcessEntry(each.Name, usage.ProcessorSeconds, usage.UptimeSeconds, usage.MemoryBytes),
        ];
        var own = reports.Select(each => each.Report.Member).OfType<MemberReport>().ToList();
        if (own.Count == 0)
            return ApplicationDocument.Empty with { Processes = processes, Imports = Imports(reports) };

        var failovers = own.Select(report => report.Failover).OfType<FailoverReport>().ToList();
        var leases = failovers.SelectMany(report => report.Leases).ToLookup(lease => lease.Run);
        var outsiders =
            from each in reports
            where each.Report.Member is { Failover: not null } && !members.Any(member => member.Name == each.Name)
            let run = each.Report.Member!.Run
            select new KnownMember(run, each.Name, MemberNames.EndpointOf(run), "outside", IsReachable: true, !each.Report.IsClient);
        var entries =
            from member in members.Concat(outsiders)
            orderby member.IsNode descending, member.Name.Length, member.Name
            select EntryOf(member, own.Find(report => report.Run == member.Run), leases[member.Run].FirstOrDefault());
        return new ApplicationDocument(processes, [.. entries], Evictions(failovers)) { Imports = Imports(reports) };

        AkkaMemberEntry EntryOf(KnownMember member, MemberReport? report, MemberLease? lease)
        {
            var state = failovers.Count == 0 ? LeaseStates.Unused : StateOf(member, report, lease);
            return new(member.Name, member.Address, member.Status, member.IsReachable, Client: !member.IsNode, state)
            {
                LeaseSeconds = lease?.Seconds ?? 0,
                TimeoutSeconds = lease?.TimeoutSeconds ?? 0,
                Trouble = report?.Failover?.Trouble is { Length: > 0 } line ? WithNames(line, members) : null,
                Regions = report?.Regions,
            };
        }
    }

    // The process that runs an import knows the most. But any process may be the first to see a write after the switch.
    private static List<ImportReport>? Imports(IEnumerable<(string Name, ProcessReport Report)> reports)
    {
        List<ImportReport> imports =
        [
            .. from seen in reports.SelectMany(each => each.Report.Sql?.Imports ?? []).GroupBy(import => import.Journal)
               orderby seen.Key
               let planned = seen.Where(import => import.State != ImportStates.Unfinished).DefaultIfEmpty(seen.First())
               select planned.MaxBy(import => (import.State == ImportStates.Diverged, import.Runs, import.Trouble.Length > 0))!,
        ];
        return imports.Count > 0 ? imports : null;
    }

    // The roster knows of suspicions. Only the member itself knows whether its renewals arrive in time.
    private static string StateOf(KnownMember member, MemberReport? own, MemberLease? inRoster)
    {
        if (inRoster is { State: not LeaseStates.Held })
            return inRoster.State;
        if (own?.Failover is { } failover)
            return failover.HoldsLease ? LeaseStates.Held : LeaseStates.Missing;
        if (inRoster is not null && member.IsReachable)
            return LeaseStates.Held;
        return own is null ? LeaseStates.Unknown : LeaseStates.Unused;
    }

    private static string WithNames(string line, IEnumerable<KnownMember> members) =>
        members.Aggregate(line, (text, member) => text.Replace(member.Run, member.Name, StringComparison.Ordinal));

    // Each member has measured an eviction by itself. The callers of the slowest one have waited longest.
    private static List<EvictionEntry> Evictions(List<FailoverReport> reports)
    {
        var evictions =
            from seen in reports.SelectMany(report => report.Evictions).GroupBy(eviction => eviction.Run)
            let longest = seen.MaxBy(eviction => (eviction.IsOver, eviction.Seconds))!
            let reason = seen.Select(eviction => eviction.Reason).FirstOrDefault(reason => reason != EvictionReasons.Unknown)
            let at = seen.Min(eviction => eviction.At)
            orderby at
            select EvictionEntry.Of(longest with { Member = seen.First().Member, Reason = reason ?? EvictionReasons.Unknown, At = at });
        return [.. evictions.TakeLast(MaxEvictions)];
    }
}
