using System.IO.Hashing;
using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>An event or snapshot of either side, in the form that the journal stores.</summary>
/// <param name="Content">See <see cref="PayloadCodec"/>.</param>
internal sealed record Row(string Id, long Number, ReadOnlyMemory<byte> Content)
{
    /// <summary>The ordering of an event; 0 for a snapshot.</summary>
    public long Place { get; init; }

    /// <summary>The time of a snapshot, in ticks. That of an event is in its content.</summary>
    public long Time { get; init; }

    /// <summary>In ordinal order.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>True for the row that a deletion leaves in SQL to keep the highest number.</summary>
    public bool IsDeleted { get; init; }

    public string Name => Place > 0 ? $"event {Number} of '{Id}' at offset {Place}" : $"snapshot {Number} of '{Id}'";

    /// <summary>Pairs the rows of SQL and of the journal by a key. Each side must be sorted by that key.</summary>
    public static async IAsyncEnumerable<RowPair> Pairs(IAsyncEnumerable<Row> sql, IAsyncEnumerable<Row> journal, Func<Row, long> key)
    {
        var (theirs, ours) = (sql.Where(row => !row.IsDeleted).GetAsyncEnumerator(), journal.GetAsyncEnumerator());
        await using (theirs.ConfigureAwait(false))
        await using (ours.ConfigureAwait(false))
        {
            var (left, right) = (await NextAsync(theirs).ConfigureAwait(false), await NextAsync(ours).ConfigureAwait(false));
            while (left is not null || right is not null)
            {
                var pair = new RowPair(IfNext(left, other: right), IfNext(right, other: left));
                yield return pair;
                if (pair.Sql is not null)
                    left = await NextAsync(theirs).ConfigureAwait(false);
                if (pair.Journal is not null)
                    right = await NextAsync(ours).ConfigureAwait(false);
            }
        }

        Row? IfNext(Row? row, Row? other)
        {
            var otherComesFirst = row is not null && other is not null && key(other) < key(row);
            return otherComesFirst ? null : row;
        }

        static async ValueTask<Row?> NextAsync(IAsyncEnumerator<Row> rows) =>
            await rows.MoveNextAsync().ConfigureAwait(false) ? rows.Current : null;
    }

    public ulong Hash()
    {
        var fields = new ByteWriter();
        fields.Text(Id);
        fields.Int64(Number);
        fields.Int64(Place);
        fields.Int64(Time);
        foreach (var tag in Tags)
            fields.Text(tag);
        return XxHash3.HashToUInt64(Content.Span, seed: (long)XxHash3.HashToUInt64(fields.Written));
    }
}

/// <summary>What both sides have under one key. At least one of them has a row.</summary>
internal readonly record struct RowPair(Row? Sql, Row? Journal)
{
    public Row Either => Sql ?? Journal!;

    /// <summary>The end of a sentence about <see cref="Either"/>; null when the rows are equal.</summary>
    public string? Difference => (Sql, Journal) switch
    {
        (null, _) => "is not in SQL",
        (_, null) => "is not in the journal",
        var (sql, ours) when (sql.Id, sql.Number, sql.Place) != (ours.Id, ours.Number, ours.Place) => $"is {ours.Name} in the journal",
        var (sql, ours) when sql.Time != ours.Time => "has another time in the journal",
        var (sql, ours) when !sql.Tags.SequenceEqual(ours.Tags) => "has other tags in the journal",
        var (sql, ours) when !sql.Content.Span.SequenceEqual(ours.Content.Span) => "has other bytes in the journal",
        _ => null,
    };
}
