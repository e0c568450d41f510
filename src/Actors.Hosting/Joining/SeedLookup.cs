using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Hosting;

/// <summary>Finds the addresses at which a node looks for its cluster: the seeds, and the members of the Akka cluster.</summary>
internal sealed class SeedLookup(ExtendedActorSystem system, NodeSettings settings)
{
    /// <summary>See <see cref="Clustering.ClusterSettings.Seeds"/>.</summary>
    public async Task<(IReadOnlyList<string> Addresses, bool IsComplete)> FindAsync(CancellationToken stop)
    {
        List<List<NodeAddress>> found =
            [.. await Task.WhenAll(settings.Seeds.Select(seed => AddressesAsync(seed, stop))).ConfigureAwait(false)];
        if (settings.Joining.IsOpen && system.Provider is IClusterActorRefProvider)
        {
            var cluster = Cluster.Get(system);
            var members = cluster.State.Members.Select(member => member.Address).Union(cluster.Settings.SeedNodes).ToList();
            if (members.Count > 0 || found.Count == 0)
                found.Add(members.ConvertAll(member => new NodeAddress(member.Host, member.Port ?? 0)));
        }

        return ([.. found.SelectMany(each => each).Select(address => address.ToString()).Distinct()], !found.Exists(each => each is []));
    }

    /// <summary>The addresses for a client node: those of its seeds, or else the members that may be nodes with disks.</summary>
    public static async Task<IReadOnlyList<string>> OfClientAsync(
        ActorSystem system, IReadOnlyList<NodeAddress> seeds, CancellationToken stop)
    {
        if (seeds.Count > 0)
        {
            var found = await Task.WhenAll(seeds.Select(seed => ResolveAsync(seed, AddressFamily.Unspecified, stop))).ConfigureAwait(false);
            return [.. found.SelectMany(each => each).Select(address => address.ToString())];
        }

        var cluster = Cluster.Get(system);
        var members = cluster.State.Members;
        var nodes = members.Where(member => member.HasRole(NodeRole.Name)).ToList() is [_, ..] known
            ? known.Select(member => member.Address)
            : members.Select(member => member.Address).Union(cluster.Settings.SeedNodes).Except([cluster.SelfAddress]);
        return [.. nodes.Select(node => new NodeAddress(node.Host, node.Port ?? 0).ToString())];
    }

    // Akka.Remote accepts only the spelling of its own address. So a name stays a name where the nodes have names.
    private Task<List<NodeAddress>> AddressesAsync(NodeAddress seed, CancellationToken stop) =>
        IPAddress.TryParse(system.Provider.DefaultAddress.Host, out var own)
            ? ResolveAsync(seed, own.AddressFamily, stop)
            : Task.FromResult<List<NodeAddress>>([seed]);

    private static async Task<List<NodeAddress>> ResolveAsync(NodeAddress seed, AddressFamily family, CancellationToken stop)
    {
        if (IPAddress.TryParse(seed.Host, out _))
            return [seed];
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(seed.Host, family, stop).ConfigureAwait(false);
            return [.. addresses.Select(address => seed with { Host = address.ToString() })];
        }
        catch (SocketException)
        {
            return [];
        }
    }
}
