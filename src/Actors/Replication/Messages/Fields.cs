using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The byte layout of the values that many messages and stored records contain.</summary>
internal static class Fields
{
    public const int SmallestId = 4 + 16 + 16;

    public static void WritePosition(ByteWriter writer, LogPosition position)
    {
        writer.Int64(position.Epoch.Value);
        writer.Int64(position.Index);
    }

    public static LogPosition ReadPosition(ref ByteReader reader) => new(new Epoch(reader.Int64()), reader.Int64());

    public static GroupId ReadGroup(ref ByteReader reader) =>
        GroupId.Parse(reader.Text()) ?? throw new MalformedException("a group name is not valid");

    public static NodeId ReadNode(ref ByteReader reader)
    {
        var name = reader.Text();
        if (name.Length == 0)
            return default;
        return Name.IsValid(name) ? new NodeId(name) : throw new MalformedException("a node name is not valid");
    }

    public static void WriteNodes(ByteWriter writer, IReadOnlyList<NodeId> nodes)
    {
        writer.Int32(nodes.Count);
        foreach (var node in nodes)
            writer.Text(node.Value);
    }

    public static List<NodeId> ReadNodes(ref ByteReader reader)
    {
        var count = reader.Count(4);
        if (count > ViewRecord.MaxMembers)
            throw new MalformedException($"a view lists {count} nodes; at most {ViewRecord.MaxMembers} are allowed");
        var nodes = new List<NodeId>(count);
        for (var i = 0; i < count; i++)
            nodes.Add(ReadNode(ref reader));
        return nodes;
    }

    public static void WriteId(ByteWriter writer, MemberId id)
    {
        writer.Text(id.Node.Value);
        writer.UInt128(id.Incarnation.Value);
        WritePosition(writer, id.Joined);
    }

    public static MemberId ReadId(ref ByteReader reader)
    {
        var node = ReadNode(ref reader);
        return new MemberId(node, new Incarnation(reader.UInt128()), ReadPosition(ref reader));
    }

    public static void WriteIds(ByteWriter writer, IReadOnlyList<MemberId> ids)
    {
        writer.Int32(ids.Count);
        foreach (var id in ids)
            WriteId(writer, id);
    }

    public static List<MemberId> ReadIds(ref ByteReader reader)
    {
        var count = reader.Count(SmallestId);
        if (count > ViewRecord.MaxMembers)
            throw new MalformedException($"a view lists {count} ids; at most {ViewRecord.MaxMembers} are allowed");
        var ids = new List<MemberId>(count);
        for (var i = 0; i < count; i++)
            ids.Add(ReadId(ref reader));
        return ids;
    }

    public static void WriteLosses(ByteWriter writer, IReadOnlyList<Loss> losses)
    {
        writer.Int32(losses.Count);
        foreach (var loss in losses)
        {
            WritePosition(writer, loss.At);
            writer.Int64(loss.AtLeast);
        }
    }

    public static Loss[] ReadLosses(ref ByteReader reader)
    {
        var losses = new Loss[reader.Count(24)];
        if (losses.Length > ViewRecord.MaxLosses)
            throw new MalformedException($"a view lists {losses.Length} losses; at most {ViewRecord.MaxLosses} are kept");
        for (var i = 0; i < losses.Length; i++)
            losses[i] = new Loss(ReadPosition(ref reader), reader.Int64());
        return losses;
    }
}
