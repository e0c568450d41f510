using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Monitoring;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Import;

/// <summary>Asks the other processes whether they use the database of an import, or its journal.</summary>
internal sealed class SwitchGuard(ExtendedActorSystem system, IHostedNode host, ProcessReports processes, PersistenceGroups journals)
{
    /// <returns>Why the switch must wait; null when it need not.</returns>
    public async Task<string?> FindObstacleAsync(SqlImportOptions options)
    {
        var cluster = MemberMonitor.IsMember(system) ? Cluster.Get(system) : null;
        var all = cluster?.State.Members.ToList() ?? [];
        if (cluster is not null && !all.Exists(member => member.UniqueAddress == cluster.SelfUniqueAddress && IsUp(member)))
            return "this node has not joined the Akka cluster yet";
        var members = all.Where(member => member.Status is not MemberStatus.Down && !member.Roles.Overlaps(options.RolesWithoutSql))
            .Select(member => member.Address).ToHashSet();
        var others = members.Union(Nodes()).Except([system.Provider.DefaultAddress]);
        var answers = await Task.WhenAll(others.Select(AskAsync)).ConfigureAwait(false);
        if (NamesOf(answers.Where(answer => answer.Sql?.Plugins.Any(IsSource) is true)) is { Length: > 0 } onSql)
            return $"SQL is still in use on {onSql}: stop all nodes, and start them with Switch = true";
        return NamesOf(answers.Where(answer => answer.Sql is null && members.Contains(answer.At))) is { Length: > 0 } silent
            ? $"it is unknown whether SQL is in use on {silent}: stop what does not answer, or set RolesWithoutSql"
            : null;

        bool IsSource(string plugin) => plugin == options.Source.Journal || plugin == options.Source.SnapshotStore;

        async Task<(Address At, SqlReport? Sql)> AskAsync(Address address) =>
            (address, (await processes.AskAsync(address).ConfigureAwait(false))?.Sql);

        string NamesOf(IEnumerable<(Address At, SqlReport? Sql)> some) =>
            string.Join(", ", some.Select(answer => host.NameOf(answer.At)).Order(StringComparer.Ordinal));
    }

    /// <summary>True when the journal is the default one here, or stands for SQL in a process that answers.</summary>
    public async Task<bool> IsJournalInUseAsync(string group)
    {
        if (journals.IsDefault(group))
            return true;
        var members = MemberMonitor.IsMember(system) ? Cluster.Get(system).State.Members.Select(member => member.Address) : [];
        var all = members.Append(system.Provider.DefaultAddress).Union(Nodes());
        var reports = await Task.WhenAll(all.Select(processes.AskAsync)).ConfigureAwait(false);
        return reports.SelectMany(report => report?.Sql?.Imports ?? []).Where(import => import.Journal == group)
            .Any(import => import.State is ImportStates.Switching or ImportStates.Switched or ImportStates.Diverged);
    }

    // A node that was not stopped may have an Akka cluster of its own. One that is down does not answer, and cannot write.
    private IEnumerable<Address> Nodes() => host is HostedDiskNode disk
        ? disk.Node.Nodes.Where(node => !disk.Peers.HasClosed(node)).Select(disk.Peers.Find).OfType<Address>()
        : [];

    private static bool IsUp(Member member) => member.Status is MemberStatus.Up or MemberStatus.WeaklyUp;
}
