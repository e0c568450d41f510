using Actors.Replication;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The lists of a <see cref="StateInspector"/>. The numbers are sent to other nodes, so they stay.</summary>
internal enum InspectedList : byte
{
    Collections = 1,
    Items = 2,
    Waiting = 3,
}

/// <summary>Asks a typed state machine for one page of a list.</summary>
/// <remarks>The answer is <see cref="AnswerMark"/>, the next position as a block (empty at the end), and the items.</remarks>
/// <param name="From">Empty for the first page.</param>
internal sealed record InspectionQuery(InspectedList List, byte[] From, int Limit)
{
    /// <summary>Tells the answer from that of a state machine that is not typed, and has read the query in its own way.</summary>
    public static ReadOnlySpan<byte> AnswerMark => "state"u8;

    /// <summary>With <see cref="Name"/>, the collection of <see cref="InspectedList.Items"/>.</summary>
    public CollectionKind Kind { get; init; }

    public string Name { get; init; } = "";

    /// <exception cref="MalformedException">The bytes are not such a query.</exception>
    public static InspectionQuery Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes[1..].ToArray());
        var query = new InspectionQuery((InspectedList)reader.Byte(), reader.Block().ToArray(), Paging.ReadLimit(ref reader))
        {
            Kind = (CollectionKind)reader.Byte(),
            Name = reader.Text(),
        };
        return Enum.IsDefined(query.List) && Enum.IsDefined(query.Kind) ? query : throw new MalformedException("the list is unknown");
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte((byte)TypedRequest.Inspect);
        writer.Byte((byte)List);
        writer.Block(From);
        writer.Int32(Limit);
        writer.Byte((byte)Kind);
        writer.Text(Name);
        return writer.ToArray();
    }
}
