using System.Globalization;
using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>What makes a cluster this one. It is drawn once, and every data folder stores it.</summary>
/// <param name="Founders">The nodes that answered when the id was drawn.</param>
/// <param name="Dead">The nodes that an operator had declared dead by then.</param>
/// <param name="First">The first entry of the root.</param>
internal sealed record ClusterIdentity(UInt128 Id, IReadOnlyList<NodeId> Founders, IReadOnlyList<NodeId> Dead, LogEntry First)
{
    public static string TextOf(UInt128 id) => id.ToString("x32", CultureInfo.InvariantCulture);

    public static ClusterIdentity Read(ref ByteReader r) => new(r.UInt128(), r.Nodes(), r.Nodes(), r.FirstEntry());

    public void Write(ByteWriter w)
    {
        w.UInt128(Id);
        w.Nodes(Founders);
        w.Nodes(Dead);
        w.Block(First.Frame.Span);
    }
}
