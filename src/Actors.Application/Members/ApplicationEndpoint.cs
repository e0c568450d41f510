using System.Text.Json;
using Actors.Hosting.Journals;
using Actors.Hosting.Monitoring;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary><c>GET /v1/application</c>: the processes, and Akka's members with their leases, evictions and shard regions.</summary>
/// <remarks>It is no part of the status, because programs poll the status, and this asks each shard. It needs no quorum.</remarks>
/// <param name="system">Null in a server without a node.</param>
internal sealed class ApplicationEndpoint(ActorSystem? system = null)
{
    public async Task GetAsync(HttpContext context)
    {
        _ = new Query(context);
        await context.AnswerAsync(await CollectAsync(silent: []));
    }

    /// <param name="silent">The names of nodes that are known not to answer.</param>
    public async Task<ApplicationDocument> CollectAsync(IReadOnlyCollection<string> silent)
    {
        if (system is not ExtendedActorSystem { Provider: var provider })
            return ApplicationDocument.Empty;
        var host = ReplicationExtension.Of(system);
        var cluster = provider is IClusterActorRefProvider ? Cluster.Get(system) : null;
        var state = cluster?.State;
        var members = state?.Members.ToList() ?? [];

        // Both ends of a broken link are unreachable for Akka, but this node may reach them.
        var gone = members.FindAll(member => member.Status is MemberStatus.Down || !cluster!.FailureDetector.IsAvailable(member.Address));

        // With Actors.Persistence, a node that is no member is dead, unless it is connected and waits to join.
        var hasOnlyMembers = members.Count > 0 && IJournalFeature.Of(system) is not null;
        var nodes = host.Node.Nodes.Where(node => !hasOnlyMembers || !host.Peers.HasClosed(node)).Select(host.Peers.Find).OfType<Address>();
        var others = members.Select(member => member.Address).Union(nodes).Except(gone.Select(member => member.Address));
        var asked = others.Prepend(provider.DefaultAddress).Distinct()
            .Select(address => (Address: address, Name: address == provider.DefaultAddress ? host.Settings.Node.Value : NameOf(address)))
            .Where(process => !silent.Contains(process.Name));
        var answers = await Task.WhenAll(
            asked.Select(async process => (process.Name, Report: await ProcessReports.AskAsync(system, process.Address))));
        return ApplicationSummary.Of(
            members.ConvertAll(Describe), [.. from answer in answers where answer.Report is not null select (answer.Name, answer.Report)]);

        string NameOf(Address address) => MemberNames.Of(system, address);

        KnownMember Describe(Member member) => new(
            MemberNames.RunOf(member.UniqueAddress),
            NameOf(member.Address),
            MemberNames.HostAndPort(member.Address),
            JsonNamingPolicy.KebabCaseLower.ConvertName(member.Status.ToString()),
            IsReachable: !state!.Unreachable.Contains(member),
            IsNode: !host.NodeAt(member.Address).IsNone);
    }
}
