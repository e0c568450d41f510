using System.Collections.Immutable;
using System.Net;
using System.Text;
using System.Text.Json;
using Actors.Clustering;
using Actors.Edge.Control;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Edge.Peers;

/// <summary>The edges of a network: those in the configuration, and those that have put their addresses into the cluster's root.</summary>
/// <remarks>
/// An edge takes its first settings only after the root has recorded it, and a confirmation reads the root after the commit.
/// So each edge either is asked to confirm a change, or has never served without it.
/// </remarks>
/// <param name="root">Null in a cluster without a root. The configuration then names all edges.</param>
internal sealed class Roster(NetworkSettings settings, ClusterRoot? root, TimeProvider time)
{
    private volatile Known? _known;

    /// <summary>The settings with the edges that this node knows of now.</summary>
    public NetworkSettings Network
    {
        get
        {
            var nodes = Copy.Nodes;
            return (_known is { } known && known.Nodes == nodes ? known : _known = new Known(nodes, NetworkWith(nodes))).Network;
        }
    }

    /// <summary>Each later confirmation asks this edge.</summary>
    public bool CountsSelf => root is null || PredatesRoot
        || (root.Local.IsRegistered && !MustStop && (HasOwnAddresses || !settings.IsOpen));

    /// <summary>Confirmations may have left this edge out, so its stored settings and copies are not to be trusted.</summary>
    public bool WasUncounted => settings.IsOpen && Own is { Card.EdgeAddresses: "" };

    /// <summary>The root has addresses for this node.</summary>
    public bool HasOwnAddresses => Own is { Card.EdgeAddresses.Length: > 0 };

    /// <summary>The decommission of this node has begun.</summary>
    public bool IsLeaving => Own is { IsLeaving: true };

    /// <summary>This process is no node of the cluster, so nobody asks it to confirm a change.</summary>
    public bool MustStop => root?.Local is { } local && (local.Refusal is not null || Copy.IsRemoved(local.Card.Incarnation));

    private bool PredatesRoot => root?.Local is { Identity: null, IsReleased: true };

    private RootCopy Copy => root?.Local.Copy ?? RootCopy.Empty;

    private NodeRecord? Own => root is not null && Copy.CardOf(root.Local.Card) is { } card ? Copy.Node(card.Name) : null;

    /// <summary>The text for <see cref="NodeCard.EdgeAddresses"/>.</summary>
    public static string TextOf(EdgeAddress? edge) => edge is null ? "" : Encoding.UTF8.GetString(Json.Write(
        new Addresses($"{edge.Viewers}", $"{edge.Peers}", edge.Tls?.ToString(), [.. edge.Hosts.Publish.Select(address => $"{address}")])));

    /// <summary>Offers this edge's addresses to the root, or withdraws them. Its decommission ends only without them.</summary>
    public void Offer(bool serves) => root!.Greeter.SetEdgeAddresses(serves ? TextOf(settings.Self) : "");

    /// <summary>Learns of each edge that the root has recorded before this call.</summary>
    /// <returns>False if an edge that this node does not know may serve.</returns>
    public async Task<bool> CatchUpAsync()
    {
        if (root is null || PredatesRoot)
            return true;
        try
        {
            // After a loss, the root may lack edges until it has asked all nodes. A fixed list still names them.
            return (await root.Table.ReadAsync().WaitAsync(2 * settings.PeerTimeout, time)).Cluster.IsSettled || !settings.IsOpen;
        }
        catch (Exception e) when (e is OperationFailedException or TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Null for a node that is no edge, and for addresses that this program cannot read.</summary>
    private static EdgeAddress? EdgeOf(NodeCard card)
    {
        try
        {
            if (card.EdgeAddresses.Length == 0)
                return null;
            var given = Json.Read<Addresses>(Encoding.UTF8.GetBytes(card.EdgeAddresses));
            var (region, tls) = (NetworkSettings.RegionOf(card.Zone), given.Tls is null ? (NodeAddress?)null : Parse(given.Tls));
            return new EdgeAddress(card.Name.Value, region, Parse(given.Viewers), Parse(given.Peers), tls)
            {
                Hosts = EdgeHosts.None with { Publish = [.. given.Publish.Select(IPAddress.Parse)] },
            };
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            return null;
        }

        static NodeAddress Parse(string text) => NodeAddress.TryParse(text, out var address, out var error)
            ? address
            : throw new FormatException(error);
    }

    private NetworkSettings NetworkWith(ImmutableSortedDictionary<NodeId, NodeRecord> nodes)
    {
        // With seeds, an edge may move without a change of the other nodes' files.
        var recorded = nodes.Values.Select(node => EdgeOf(node.Card)).OfType<EdgeAddress>();
        List<EdgeAddress> edges =
        [
            .. from edge in settings.IsOpen ? recorded.UnionBy(settings.Edges, NameOf) : settings.Edges.UnionBy(recorded, NameOf)
               let node = nodes.GetValueOrDefault(new NodeId(edge.Name))
               where node is not ({ IsGone: true } or { IsLeaving: true, Card.EdgeAddresses: "" })
               select edge with { IsLeaving = node is { IsLeaving: true } },
        ];
        var listeners = settings.Listeners.Union(edges.SelectMany(edge => edge.Published.Concat(edge.Listeners)));
        return settings with { Edges = edges, HasAllEdges = true, Listeners = [.. listeners] };

        static string NameOf(EdgeAddress edge) => edge.Name;
    }

    private sealed record Known(object Nodes, NetworkSettings Network);

    /// <summary>The root stores this form, so a later version may only add members.</summary>
    private sealed record Addresses(string Viewers, string Peers, string? Tls, IReadOnlyList<string> Publish);
}
