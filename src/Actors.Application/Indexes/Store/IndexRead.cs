using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>The numbers are on the wire.</summary>
internal enum IndexReadKind : byte
{
    Rows = 1,

    /// <summary>Adds up a limited number of entries.</summary>
    Count = 2,

    /// <summary>Reads the stored total of the prefix in <see cref="IndexRead.From"/>.</summary>
    Total = 3,
}

/// <summary>One step of a query: the positions from one on, and below another.</summary>
internal sealed record IndexRead(IndexReadKind Kind, byte[] From, byte[] To, int Limit, bool AllowsStale)
{
    /// <summary>The length of the first part, if all keys of the range have the same one; otherwise 0.</summary>
    public int FirstPart { get; init; }

    public static IndexRead Read(ref ByteReader reader) =>
        new((IndexReadKind)reader.Byte(), reader.Block().ToArray(), reader.Block().ToArray(), reader.Int32(), reader.Bool())
        {
            FirstPart = reader.Int32(),
        };

    public IndexRead After(ReadOnlySpan<byte> position) => this with { From = [.. position, 0] };

    public void Write(ByteWriter writer)
    {
        writer.Byte((byte)Kind);
        writer.Block(From);
        writer.Block(To);
        writer.Int32(Limit);
        writer.Bool(AllowsStale);
        writer.Int32(FirstPart);
    }
}

/// <param name="Position">See <see cref="IndexKeys.Position"/>.</param>
internal readonly record struct IndexEntry(ReadOnlyMemory<byte> Position, ReadOnlyMemory<byte> Json);

/// <summary>The answer to an <see cref="IndexRead"/>.</summary>
internal sealed class IndexAnswer
{
    /// <summary>Why the index cannot answer now; usually empty.</summary>
    public string Trouble { get; init; } = "";

    public Total Total { get; set; }

    /// <summary>The position after which more entries follow; empty at the end of the range.</summary>
    public ReadOnlyMemory<byte> Last { get; set; }

    public List<IndexEntry> Entries { get; init; } = [];

    public static IndexAnswer Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var answer = new IndexAnswer { Trouble = reader.Text(), Total = Total.Read(ref reader), Last = reader.Block() };
        while (reader.Remaining > 0)
            answer.Entries.Add(new IndexEntry(reader.Block(), reader.Block()));
        return answer;
    }

    public void Write(ByteWriter writer)
    {
        writer.Text(Trouble);
        Total.Write(writer);
        writer.Block(Last.Span);
        foreach (var (position, json) in Entries)
        {
            writer.Block(position.Span);
            writer.Block(json.Span);
        }
    }

    /// <summary>Takes entries in their order until the answer is full. Then it says that more follow.</summary>
    public void Fill(IEnumerable<IndexEntry> entries, int limit)
    {
        var bytes = 0;
        foreach (var entry in entries)
        {
            bytes += entry.Position.Length + entry.Json.Length + (2 * sizeof(int));
            if (Entries.Count > 0 && (Entries.Count >= limit || bytes > JournalMachine.PageBytes))
            {
                Last = Entries[^1].Position;
                return;
            }

            Entries.Add(entry);
        }
    }
}
