using System.IO.Hashing;
using System.Text;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>What a live query waits for. A write publishes its topics, so that it wakes only the queries that it concerns.</summary>
/// <remarks>
/// A topic is a hash, because published changes are stored for a while and must not keep deleted names. A collision costs one read.
/// A change without topics concerns all queries.
/// </remarks>
internal static class Topics
{
    public const int AllEvents = 0;
    public const int NewIds = 1;
    public const int DueEntities = 2;
    public const int Waiters = 3;

    private const int MaxPerWrite = 256;

    public static int OfId(ReadOnlySpan<byte> id) => (int)XxHash32.HashToUInt32(id, seed: 1);

    public static int OfId(string id) => OfId(Encoding.UTF8.GetBytes(id));

    public static int OfTag(string tag) => tag.Length == 0 ? AllEvents : (int)XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(tag), seed: 2);

    public static byte[] Encode(IReadOnlyCollection<int> topics, int writes = 1)
    {
        if (topics.Count > writes * MaxPerWrite)
            return [];
        var writer = new ByteWriter(topics.Count * sizeof(int));
        foreach (var topic in topics)
            writer.Int32(topic);
        return writer.ToArray();
    }

    public static List<int> Decode(ReadOnlyMemory<byte> change)
    {
        var reader = new ByteReader(change);
        var topics = new List<int>();
        while (reader.Remaining > 0)
            topics.Add(reader.Int32());
        return topics;
    }
}
