using Actors.Replication;
using Actors.Sharding;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The question of a client node to a node. The node keeps nothing of it.</summary>
/// <param name="Cluster">The cluster's name; empty for any.</param>
/// <param name="Id">The cluster's id; zero until the client node has learned one.</param>
/// <param name="Cursor">See <see cref="RootCopy.Cursor"/>.</param>
/// <param name="Searches">Asks for <see cref="Welcome.Others"/>.</param>
/// <param name="Wanted">Groups that the node should create, unless they exist.</param>
internal sealed record Visit(string Cluster, UInt128 Id, long Cursor, bool Searches, IReadOnlyList<Definition> Wanted)
{
    /// <summary>A visit travels like a <see cref="Greeting"/>, as a request of this kind.</summary>
    public const RequestKind Kind = RequestKind.Read;

    /// <summary>Null from <see cref="ReleaseVersions.OldestPeer"/>. Nothing in the visit tells that release from an earlier one.</summary>
    public Version? Release { get; init; } = ReleaseVersions.Own;

    public static Visit Read(ref ByteReader r) =>
        new(r.Text(), r.UInt128(), r.Int64(), r.Bool(), r.List(Definition.Read)) { Release = r.ReadRelease() };

    public void Write(ByteWriter w)
    {
        w.Text(Cluster);
        w.UInt128(Id);
        w.Int64(Cursor);
        w.Bool(Searches);
        w.List(Wanted, group => w.Raw(group.ToRow().Value));
        w.WriteRelease(Release);
    }
}

/// <summary>The answer to a <see cref="Visit"/>.</summary>
/// <param name="Id">Zero when the node cannot serve, for the reason in <see cref="Trouble"/>.</param>
internal sealed record Welcome(string Cluster, UInt128 Id, NodeCard From)
{
    public IReadOnlyList<NodeCard> Others { get; init; } = [];

    /// <summary>For a client node with an earlier copy of the root.</summary>
    public RootPage? Page { get; init; }

    /// <summary>Why the node cannot serve, or cannot create a wanted group; usually empty.</summary>
    public string Trouble { get; init; } = "";

    /// <summary>A client node lacks the settings from which these follow.</summary>
    public IReadOnlyList<RegionWait> RegionWaits { get; init; } = [];

    public static Welcome Read(ref ByteReader r) => new(r.Text(), r.UInt128(), RootFields.Decode(r.Block(), NodeCard.Read))
    {
        Others = r.List(NodeCard.Read),
        Page = r.Part(RootPage.Read),
        Trouble = r.Text(),
        RegionWaits = r.Remaining > 0 ? ByteReader.Array(ref r, sizeof(int), (ref each) => RegionWait.Decode(each.Block())) : [],
    };

    public void Write(ByteWriter w)
    {
        w.Text(Cluster);
        w.UInt128(Id);
        w.Part(From, card => card.Write(w));
        w.List(Others, card => card.Write(w));
        w.Part(Page, page => page.Write(w));
        w.Text(Trouble);
        if (RegionWaits.Count > 0)
            w.List(RegionWaits, wait => w.Raw(wait.Encode()));
    }
}
