using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>The content of <see cref="OperationKind.ReplaceState"/>: the target takes the state of the source.</summary>
internal readonly record struct ReplacementOrder(NodeId Target, NodeId Source)
{
    public static ReplacementOrder Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var order = new ReplacementOrder(Fields.ReadNode(ref reader), Fields.ReadNode(ref reader));
        return order.Target.IsNone || order.Source.IsNone ? throw new MalformedException("a replacement needs two nodes") : order;
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Text(Target.Value);
        writer.Text(Source.Value);
        return writer.ToArray();
    }
}
