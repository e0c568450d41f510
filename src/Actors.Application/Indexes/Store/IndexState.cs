using System.Buffers.Binary;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>One index in the <see cref="IndexCatalog"/> of one group.</summary>
internal sealed class IndexState
{
    private enum Field
    {
        Definition = 1,
        Number = 2,
        Generation = 3,
        Code = 4,
        HasOtherCode = 5,
        Cursor = 6,
        IsBuilt = 7,
        Walked = 8,
        Stale = 9,
        Failed = 10,
        LeftOut = 11,
        Duplicates = 12,
        Rows = 13,
        Sum = 14,
        Epoch = 15,
        MayLackClaims = 16,
    }

    private ReadOnlyMemory<byte> _definition;

    public IndexState(IndexDefinition definition) => _definition = definition.Encode();

    private IndexState()
    {
    }

    public IndexDefinition Definition => field ??= IndexDefinition.Decode(_definition);

    /// <summary>Its rows are under this number. A new number empties the index.</summary>
    public int Number { get; set; }

    /// <summary>The revision at which the present walk over the ids has begun. The steps of an earlier walk do not count.</summary>
    public long Generation { get; set; }

    /// <summary>The fingerprint of the code that has made its rows.</summary>
    public long Code { get; set; }

    /// <summary>True when other code has made a row since the walk began.</summary>
    public bool HasOtherCode { get; set; }

    /// <summary>The walk continues after this persistence id. Null when it has ended.</summary>
    public byte[]? Cursor { get; set; }

    /// <summary>True from the end of the first walk. Later walks only refresh the rows.</summary>
    public bool IsBuilt { get; set; }

    /// <summary>The number of ids that the present walk has passed.</summary>
    public long Walked { get; set; }

    /// <summary>This and the next two count the entities of a <see cref="RowsState"/>.</summary>
    public long Stale { get; set; }

    public long Failed { get; set; }

    public long LeftOut { get; set; }

    /// <summary>The number of rows that repeat a unique key. With claims, that of the further claims of a key in this group.</summary>
    public long Duplicates { get; set; }

    public Total Total { get; set; }

    /// <summary>Claims count only while all groups have the same epoch. It is 0 for an index without claims.</summary>
    public long Epoch { get; set; }

    /// <summary>True after this group alone has gone back in time.</summary>
    public bool MayLackClaims { get; set; }

    /// <summary>True when each key of an entity that can be read is in the index.</summary>
    public bool HasAllKeys => IsBuilt && Stale == 0;

    public static IndexState Decode(ReadOnlyMemory<byte> bytes)
    {
        var index = new IndexState();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Definition: index._definition = field.Bytes(); break;
                case Field.Number: index.Number = (int)field.Int64(); break;
                case Field.Generation: index.Generation = field.Int64(); break;
                case Field.Code: index.Code = field.Int64(); break;
                case Field.HasOtherCode: index.HasOtherCode = field.Bool(); break;
                case Field.Cursor: index.Cursor = field.Bytes().ToArray(); break;
                case Field.IsBuilt: index.IsBuilt = field.Bool(); break;
                case Field.Walked: index.Walked = field.Int64(); break;
                case Field.Stale: index.Stale = field.Int64(); break;
                case Field.Failed: index.Failed = field.Int64(); break;
                case Field.LeftOut: index.LeftOut = field.Int64(); break;
                case Field.Duplicates: index.Duplicates = field.Int64(); break;
                case Field.Rows: index.Total = index.Total with { Rows = field.Int64() }; break;
                case Field.Sum: index.Total = index.Total with { Sum = BinaryPrimitives.ReadInt128LittleEndian(field.Bytes().Span) }; break;
                case Field.Epoch: index.Epoch = field.Int64(); break;
                case Field.MayLackClaims: index.MayLackClaims = field.Bool(); break;
            }
        }

        return index;
    }

    public byte[] Encode() => FieldWriter.Encode(fields =>
    {
        Span<byte> sum = stackalloc byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt128LittleEndian(sum, Total.Sum);
        fields.Bytes((int)Field.Definition, _definition.Span);
        fields.Int64((int)Field.Number, Number);
        fields.Int64((int)Field.Generation, Generation);
        fields.Int64((int)Field.Code, Code);
        fields.Bool((int)Field.HasOtherCode, HasOtherCode);
        if (Cursor is not null)
            fields.Bytes((int)Field.Cursor, Cursor);
        fields.Bool((int)Field.IsBuilt, IsBuilt);
        fields.Int64((int)Field.Walked, Walked);
        fields.Int64((int)Field.Stale, Stale);
        fields.Int64((int)Field.Failed, Failed);
        fields.Int64((int)Field.LeftOut, LeftOut);
        fields.Int64((int)Field.Duplicates, Duplicates);
        fields.Int64((int)Field.Rows, Total.Rows);
        fields.Bytes((int)Field.Sum, sum);
        fields.Int64((int)Field.Epoch, Epoch);
        fields.Bool((int)Field.MayLackClaims, MayLackClaims);
    });

    /// <summary>Why a query would miss rows now; usually null.</summary>
    /// <param name="allowsStale">True passes over the entities whose rows may be outdated.</param>
    public string? WhyIncomplete(bool allowsStale) => this switch
    {
        { IsBuilt: false } => $"it is still being built, and has passed {Walked} ids of a group",
        _ when allowsStale => null,
        { Failed: > 0 } => $"it lacks {Failed} entities that cannot be replayed or indexed: see 'actors indexes'",
        { Stale: > 0 } => $"{Stale} entities were changed without their rows, as by a release that lacks the index",
        _ => null,
    };

    public void Count(RowsState state, int change)
    {
        switch (state)
        {
            case RowsState.Stale: Stale += change; break;
            case RowsState.Failed: Failed += change; break;
            case RowsState.LeftOut: LeftOut += change; break;
        }
    }
}

/// <summary>The number of some rows, and the sum of their amounts. No sum of 64-bit amounts overflows.</summary>
internal readonly record struct Total(long Rows, Int128 Sum)
{
    public static Total operator +(Total left, Total right) => new(left.Rows + right.Rows, left.Sum + right.Sum);

    public static Total Read(ref ByteReader reader) => new(reader.Int64(), (Int128)reader.UInt128());

    /// <summary>Zero for a row that does not exist.</summary>
    public static Total In(byte[]? row)
    {
        var reader = new ByteReader(row);
        return row is null ? default : Read(ref reader);
    }

    public void Write(ByteWriter writer)
    {
        writer.Int64(Rows);
        writer.UInt128((UInt128)Sum);
    }
}
