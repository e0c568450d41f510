using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Persistence.Monitoring;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Import;

/// <summary>Admits a process whose journal does not exist yet. It cannot answer before the last node has the new program.</summary>
/// <remarks>Silence admits nobody: a node that has lost its folder looks new, although its journal may have switched.</remarks>
internal sealed class FirstRollOut(
    ActorSystem system, IHostedNode host, ProcessReports reports, SqlImportOptions options, SqlAdmission admission)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly GroupId _group = new(options.Group);

    public async Task RunAsync(CancellationToken stop)
    {
        while (admission.IsUnknown)
        {
            if (await LacksJournalAsync().ConfigureAwait(false))
                admission.AdmitUnlessKnown();
            await Task.Delay(Pause, stop).ConfigureAwait(false);
        }
    }

    private async Task<bool> LacksJournalAsync()
    {
        var root = host.Node.Root?.Local;
        var isCopyCurrent = root is { IsRegistered: true, Copy.Cluster.IsSettled: true };
        if (root is { MayAwaitRestore: true } || !host.Node.Metadata.MayBegin(_group))
            return false;

        // The metadata group does not record the bootstrap of a lossy group.
        if (root is { KnowsOfCluster: true })
            return isCopyCurrent && host.Node.SettingsOf(_group) is { IsLossy: false };
        return await HasMemberWithoutPackagesAsync().ConfigureAwait(false);
    }

    /// <summary>No journal switches beside such a member. One with further roles may be another program.</summary>
    private async Task<bool> HasMemberWithoutPackagesAsync()
    {
        if (!MemberMonitor.IsMember(system))
            return false;
        var cluster = Cluster.Get(system);
        var alike = cluster.State.Members
            .Where(member => member.Roles.IsSubsetOf(cluster.SelfRoles) && !member.Roles.Overlaps(options.RolesWithoutSql));
        var answers = await Task.WhenAll(alike.Select(member => reports.TryAskAsync(member.Address))).ConfigureAwait(false);
        return answers.Any(answer => answer.HasAnswered && answer.Report?.Sql is null);
    }
}
