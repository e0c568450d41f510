using System.Net;
using System.Net.Sockets;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Hosting;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;

namespace Actors.Node.Network;

/// <summary>The DNS zone of a delivery network. Each name in it has the addresses of the two best edges for the asker.</summary>
/// <param name="random">Spreads the viewers over edges that are equally good.</param>
internal sealed class EdgeZone(NetworkStatus status, Random random)
{
    private const int Seconds = 20;

    private readonly DomainName _domain = DomainName.Parse(status.Domain);
    private readonly RegionTable _networks = new(status.Networks);
    private readonly (EdgeStatus Edge, IPAddress Address)[] _edges =
        [.. status.Edges.Select(edge => (edge, NodeAddress.TryParse(edge.Viewers, out var address) ? address.EndPoint.Address : IPAddress.None))];

    /// <param name="sender">Counts when the query names no client subnet (RFC 7871).</param>
    public DnsMessage Answer(DnsMessage query, IPAddress sender)
    {
        var answer = query.CreateResponseInstance();
        if (query is not { OperationCode: OperationCode.Query, Questions: [{ RecordClass: RecordClass.INet } question] } || !question.Name.IsEqualOrSubDomainOf(_domain))
        {
            answer.ReturnCode = ReturnCode.Refused;
            return answer;
        }

        var subnet = query.EDnsOptions?.Options.OfType<ClientSubnetOption>().FirstOrDefault();
        if (subnet is not null)
            answer.EDnsOptions!.Options.Add(new ClientSubnetOption(subnet.SourceNetmask, subnet.SourceNetmask, subnet.Address));
        var addresses = InOrder(question.Name, _networks.RegionOf(subnet is { SourceNetmask: > 0 } ? subnet.Address : sender)).ToLookup(address => address.AddressFamily);
        var start = new SoaRecord(_domain, Seconds, _domain, _domain, 1, 3600, 600, 86_400, Seconds);
        (answer.ReturnCode, answer.IsAuthoritiveAnswer) = (ReturnCode.NoError, true);
        answer.AnswerRecords.AddRange(question.RecordType switch
        {
            RecordType.A => addresses[AddressFamily.InterNetwork].Take(2).Select(address => new ARecord(question.Name, Seconds, address)),
            RecordType.Aaaa => addresses[AddressFamily.InterNetworkV6].Take(2).Select(address => new AaaaRecord(question.Name, Seconds, address)),
            RecordType.Soa when question.Name.Equals(_domain) => [start],
            _ => [],
        });
        if (answer.AnswerRecords.Count == 0)
            answer.AuthorityRecords.Add(start);
        return answer;
    }

    /// <summary>
    /// The edges of the best region, and those of the next if it has only one. A name <c>ID.EDGE.DOMAIN</c> has that edge alone while it answers. When all edges
    /// are silent, the asked node is probably cut off, so all edges count.
    /// </summary>
    private IEnumerable<IPAddress> InOrder(DomainName name, string? region)
    {
        var live = Array.FindAll(_edges, each => each.Edge.State != NetworkStatus.Silent) is [_, ..] some ? some : [.. _edges];
        if (name.LabelCount == _domain.LabelCount + 2 && Array.Find(live, each => each.Edge.Name.Equals(name.Labels[1], StringComparison.OrdinalIgnoreCase)).Address is { } named)
            return [named];
        random.Shuffle(live);
        var ranked = live.OrderBy(each => each.Edge.State != NetworkStatus.Serving).ThenBy(each => Distance(region, each.Edge)).ToList();
        return ranked.TakeWhile((each, place) => place < 2 || region is null || each.Edge.Region == ranked[1].Edge.Region).Select(each => each.Address);
    }

    /// <summary>The shortest round trip between two regions that any edge has measured.</summary>
    private double Distance(string? region, EdgeStatus to) => to.Region == region ? 0 : (
        from near in status.Edges
        from far in status.Edges
        where near.Region == region && far.Region == to.Region
        select near.RoundTrips.GetValueOrDefault(far.Name, double.MaxValue)).DefaultIfEmpty().Min();
}
