using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Monitoring;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Import;

/// <summary>Asks the other processes whether they can still write to the database of an import.</summary>
internal static class SwitchGuard
{
    /// <returns>Why the switch must wait; null when it need not.</returns>
    public static async Task<string?> FindObstacleAsync(ActorSystem system, SqlImportOptions options)
    {
        var cluster = MemberMonitor.IsMember(system) ? Cluster.Get(system) : null;
        var all = cluster?.State.Members.ToList() ?? [];
        if (cluster is not null && !all.Exists(member => member.UniqueAddress == cluster.SelfUniqueAddress && IsUp(member)))
            return "this node has not joined the Akka cluster yet";
        var members = all.Where(member => member.Status is not MemberStatus.Down && !member.Roles.Overlaps(options.RolesWithoutSql))
            .Select(member => member.Address).ToHashSet();

        // A node that was not stopped may have an Akka cluster of its own. One that is down does not answer, and cannot write.
        var nodes = IHostedNode.Of(system) is ReplicationExtension host
            ? host.Node.Nodes.Where(node => !host.Peers.HasClosed(node)).Select(host.Peers.Find).OfType<Address>()
            : [];
        var others = members.Union(nodes).Except([((ExtendedActorSystem)system).Provider.DefaultAddress]);
        var obstacles = await Task.WhenAll(others.Select(ObstacleAtAsync)).ConfigureAwait(false);
        return obstacles.OfType<string>().Order(StringComparer.Ordinal).FirstOrDefault();

        async Task<string?> ObstacleAtAsync(Address address)
        {
            var (name, sql) =
                (MemberNames.Of(system, address), (await ProcessReports.AskAsync(system, address).ConfigureAwait(false))?.Sql);
            if (sql is null)
                return members.Contains(address) ? $"{name} does not say whether it uses SQL: stop it, or set RolesWithoutSql" : null;
            var usesSource = sql.Plugins.Contains(options.Source.Journal) || sql.Plugins.Contains(options.Source.SnapshotStore);
            return usesSource ? $"{name} still uses SQL: stop it, and start it with Switch = true" : null;
        }
    }

    private static bool IsUp(Member member) => member.Status is MemberStatus.Up or MemberStatus.WeaklyUp;
}
