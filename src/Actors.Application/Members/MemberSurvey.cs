using System.Text.Json;
using Actors.Hosting.Monitoring;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Hosting.Http;

/// <summary>Asks all processes for their reports, and puts these beside Akka's members.</summary>
internal sealed class MemberSurvey(ExtendedActorSystem system, HostedDiskNode host, ProcessReports reports, bool hasJournal)
{
    /// <param name="silent">The names of nodes that are known not to answer.</param>
    public async Task<ApplicationDocument> CollectAsync(IReadOnlyCollection<string> silent)
    {
        var provider = system.Provider;
        var cluster = provider is IClusterActorRefProvider ? Cluster.Get(system) : null;
        var state = cluster?.State;
        var members = state?.Members.ToList() ?? [];

        // Both ends of a broken link are unreachable for Akka, but this node may reach them.
        var gone = members.FindAll(member => member.Status is MemberStatus.Down || !cluster!.FailureDetector.IsAvailable(member.Address));

        // With a journal, a node that is no member is dead, unless it is connected and waits to join.
        var hasOnlyMembers = members.Count > 0 && hasJournal;
        var nodes = host.Node.Nodes.Where(node => !hasOnlyMembers || !host.Peers.HasClosed(node)).Select(host.Peers.Find).OfType<Address>();
        var others = members.Select(member => member.Address).Union(nodes).Except(gone.Select(member => member.Address));
        var asked = others.Prepend(provider.DefaultAddress).Distinct()
            .Select(address => (Address: address, Name: address == provider.DefaultAddress ? host.Settings.Node.Value : NameOf(address)))
            .Where(process => !silent.Contains(process.Name));
        var answers = await Task.WhenAll(
            asked.Select(async process => (process.Name, Report: await reports.AskAsync(process.Address))));
        return ApplicationSummary.Of(
            members.ConvertAll(Describe), [.. from answer in answers where answer.Report is not null select (answer.Name, answer.Report)]);

        string NameOf(Address address) => ((IHostedNode)host).NameOf(address);

        KnownMember Describe(Member member) => new(
            MemberNames.RunOf(member.UniqueAddress),
            NameOf(member.Address),
            MemberNames.HostAndPort(member.Address),
            JsonNamingPolicy.KebabCaseLower.ConvertName(member.Status.ToString()),
            IsReachable: !state!.Unreachable.Contains(member),
            IsNode: !host.NodeAt(member.Address).IsNone);
    }
}
