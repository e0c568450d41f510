using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The byte layout of lists and parts in the records of the root and in greetings.</summary>
/// <remarks>Each item and part is a block of its own, so a later version can append fields to it.</remarks>
internal static class RootFields
{
    public static byte[] Encode(Action<ByteWriter> write)
    {
        var w = new ByteWriter();
        write(w);
        return w.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not such a value.</exception>
    public static T Decode<T>(ReadOnlyMemory<byte> bytes, ReadItem<T> read)
    {
        var r = new ByteReader(bytes);
        return read(ref r);
    }

    /// <summary>Writes a part, which is empty for null.</summary>
    public static void Part<T>(this ByteWriter w, T? value, Action<T> write)
    {
        var at = w.Length;
        w.Int32(0);
        if (value is not null)
            write(value);
        w.SetInt32(at, w.Length - at - sizeof(int));
    }

    public static T? Part<T>(this ref ByteReader r, ReadItem<T> read)
        where T : class => r.Block() is { IsEmpty: false } part ? Decode(part, read) : null;

    public static void List<T>(this ByteWriter w, IReadOnlyCollection<T> items, Action<T> write)
    {
        w.Int32(items.Count);
        foreach (var item in items)
            w.Part(item, write);
    }

    public static T[] List<T>(this ref ByteReader r, ReadItem<T> read) =>
        ByteReader.Array(ref r, sizeof(int), (ref each) => Decode(each.Block(), read));

    public static void Nodes(this ByteWriter w, IReadOnlyList<NodeId> nodes) => Fields.WriteNodes(w, nodes);

    public static NodeId[] Nodes(this ref ByteReader r) => ByteReader.Array(ref r, sizeof(int), Node);

    public static NodeId Node(this ref ByteReader r) =>
        Fields.ReadNode(ref r) is { IsNone: false } node ? node : throw new MalformedException("a node has no name");

    public static string[] Texts(this ref ByteReader r) => r.List((ref each) => each.Text());

    public static T Word<T>(this ref ByteReader r)
        where T : struct, Enum =>
        (T)(object)r.Byte() is var word && Enum.IsDefined(word) ? word : throw new MalformedException($"{word} is no {typeof(T).Name}");

    /// <summary>Reads the frame of a group's first entry.</summary>
    public static LogEntry FirstEntry(this ref ByteReader r)
    {
        var entry = LogEntry.FromFrame(r.Block().ToArray());
        _ = entry.FirstView();
        return entry;
    }

    public static View FirstView(this LogEntry first) => ViewRecord.Decode(first.Payload).View;
}
