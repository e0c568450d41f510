using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The nodes for which a node without an id waits.</summary>
/// <param name="Nodes">In the order of their names, and without those in <paramref name="Dead"/>.</param>
/// <param name="IsReleased">See <see cref="LocalRoot.IsReleased"/>.</param>
internal sealed record Awaited(IReadOnlyList<NodeId> Nodes, IReadOnlyList<NodeId> Dead, bool IsReleased)
{
    public static Awaited Read(ref ByteReader r) => new(r.Nodes(), r.Nodes(), r.Bool());

    public void Write(ByteWriter w)
    {
        w.Nodes(Nodes);
        w.Nodes(Dead);
        w.Bool(IsReleased);
    }
}

/// <summary>A message between the greeters of two nodes, or its answer.</summary>
/// <remarks>It travels as a read of a group that does not exist.</remarks>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Id">The cluster's id; zero while the sender has none.</param>
internal sealed record Greeting(string Cluster, UInt128 Id, NodeCard From)
{
    public static readonly GroupId Group = new(ReservedGroups.Prefix + "greetings");

    /// <summary>The node that the sender expects at this address; none for a seed.</summary>
    public NodeId To { get; init; }

    /// <summary>See <see cref="RootCopy.Cursor"/>.</summary>
    public long Cursor { get; init; }

    public bool LeadsRoot { get; init; }

    /// <summary>Asks for <see cref="Others"/>.</summary>
    public bool Searches { get; init; }

    /// <summary>For a node without an id: true when the root knows its folder, which must then be an old image.</summary>
    public bool KnowsFolder { get; init; }

    /// <summary>The addresses of other nodes.</summary>
    public IReadOnlyList<NodeCard> Others { get; init; } = [];

    /// <summary>From a node without an id.</summary>
    public Awaited? Awaited { get; init; }

    /// <summary>For a node without an id that may join.</summary>
    public ClusterIdentity? Identity { get; init; }

    /// <summary>For a node with an earlier copy.</summary>
    public RootPage? Page { get; init; }

    /// <summary>For the nodes of the root.</summary>
    public NodeReport? Report { get; init; }

    /// <summary>Null from a node without an id.</summary>
    public Handshake? Handshake { get; init; }

    /// <summary>See <see cref="PeerReleases"/>.</summary>
    public Version? Release { get; init; }

    public static Greeting Read(ref ByteReader r) => new(r.Text(), r.UInt128(), RootFields.Decode(r.Block(), NodeCard.Read))
    {
        To = Fields.ReadNode(ref r),
        Cursor = r.Int64(),
        LeadsRoot = r.Bool(),
        Searches = r.Bool(),
        KnowsFolder = r.Bool(),
        Others = r.List(NodeCard.Read),
        Awaited = r.Part(Clustering.Awaited.Read),
        Identity = r.Part(ClusterIdentity.Read),
        Page = r.Part(RootPage.Read),
        Report = r.Part(NodeReport.Read),
        Handshake = r.Remaining > 0 ? r.Part(Clustering.Handshake.Read) : null,
        Release = r.ReadRelease(),
    };

    public void Write(ByteWriter w)
    {
        w.Text(Cluster);
        w.UInt128(Id);
        w.Part(From, card => card.Write(w));
        w.Text(To.Value);
        w.Int64(Cursor);
        w.Bool(LeadsRoot);
        w.Bool(Searches);
        w.Bool(KnowsFolder);
        w.List(Others, card => card.Write(w));
        w.Part(Awaited, awaited => awaited.Write(w));
        w.Part(Identity, identity => identity.Write(w));
        w.Part(Page, page => page.Write(w));
        w.Part(Report, report => report.Write(w));
        w.Part(Handshake, handshake => handshake.Write(w));
        w.WriteRelease(Release);
    }
}
