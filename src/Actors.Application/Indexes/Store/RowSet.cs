using System.IO.Hashing;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>One row of an index, as the journal sees it.</summary>
internal sealed class EncodedRow
{
    private enum Field
    {
        Key = 1,
        Value = 2,
        Amount = 3,
        FirstPart = 4,
        Counted = 5,
        IsUnique = 6,
        IsGained = 7,
        IsClaimed = 8,
    }

    public byte[] Key { get; set; } = [];

    /// <summary>Its JSON. A <see cref="RowList"/> has a hash of that.</summary>
    public ReadOnlyMemory<byte> Value { get; set; }

    public long Amount { get; set; }

    /// <summary>The length of the first part of the key.</summary>
    public int FirstPart { get; set; }

    /// <summary>The lengths of those prefixes of the key that have a <see cref="Total"/>. A unique key has one as a whole.</summary>
    public int[] Counted { get; set; } = [];

    /// <summary>False for a key with a null, also in a unique index.</summary>
    public bool IsUnique { get; set; }

    /// <summary>True for a unique key that the entity's state did not have before. Only such a key can be taken.</summary>
    public bool IsGained { get; set; }

    public bool IsClaimed { get; set; }

    public static EncodedRow Decode(ReadOnlyMemory<byte> bytes)
    {
        var row = new EncodedRow();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Key: row.Key = field.Bytes().ToArray(); break;
                case Field.Value: row.Value = field.Bytes(); break;
                case Field.Amount: row.Amount = field.Int64(); break;
                case Field.FirstPart: row.FirstPart = (int)field.Int64(); break;
                case Field.Counted: row.Counted = [.. row.Counted, (int)field.Int64()]; break;
                case Field.IsUnique: row.IsUnique = field.Bool(); break;
                case Field.IsGained: row.IsGained = field.Bool(); break;
                case Field.IsClaimed: row.IsClaimed = field.Bool(); break;
            }
        }

        return row;
    }

    /// <summary>The row as its entity's list keeps it.</summary>
    public EncodedRow Listed() => new()
    {
        Key = Key,
        Value = XxHash128.Hash(Value.Span),
        Amount = Amount,
        FirstPart = FirstPart,
        Counted = Counted,
        IsUnique = IsUnique,
    };

    public bool IsSameAs(EncodedRow other) => Key.SequenceEqual(other.Key) && Value.Span.SequenceEqual(other.Value.Span);

    public void Write(FieldWriter fields)
    {
        fields.Bytes((int)Field.Key, Key);
        fields.Bytes((int)Field.Value, Value.Span);
        fields.Int64((int)Field.FirstPart, FirstPart);
        foreach (var length in Counted)
            fields.Int64((int)Field.Counted, length);
        if (Amount != 0)
            fields.Int64((int)Field.Amount, Amount);
        if (IsUnique)
            fields.Bool((int)Field.IsUnique, IsUnique);
        if (IsGained)
            fields.Bool((int)Field.IsGained, IsGained);
        if (IsClaimed)
            fields.Bool((int)Field.IsClaimed, IsClaimed);
    }
}

/// <summary>What is known of the rows of one entity in one index. The numbers are stored.</summary>
internal enum RowsState : byte
{
    Current = 0,

    /// <summary>The entity's history has changed without its rows. They stay until the builder replaces them.</summary>
    Stale = 1,

    /// <summary>The entity cannot be replayed or indexed. Its last rows stay.</summary>
    Failed = 2,

    /// <summary>As <see cref="Failed"/>, but an operator has removed its rows, so that queries continue.</summary>
    LeftOut = 3,

    /// <summary>The persistence id only looks like one of the class.</summary>
    Foreign = 4,
}

/// <summary>All rows of one entity in one index, ordered by their keys.</summary>
internal sealed class RowSet
{
    private enum Field
    {
        Index = 1,
        Code = 2,
        Row = 3,
        State = 4,
        Failure = 5,
        Epoch = 6,
    }

    /// <summary>In a command, the <see cref="IndexDefinition.Id"/>. In a list, the <see cref="IndexState.Number"/>.</summary>
    public long Index { get; set; }

    /// <inheritdoc cref="IndexState.Code"/>
    public long Code { get; set; }

    public List<EncodedRow> Rows { get; set; } = [];

    public RowsState State { get; set; }

    /// <summary>Why the state is <see cref="RowsState.Failed"/>. Only a command has it.</summary>
    public string Failure { get; set; } = "";

    /// <summary>The <see cref="IndexState.Epoch"/> in which its rows were claimed.</summary>
    public long Epoch { get; set; }

    public bool GainsKeys => Rows.Exists(row => row.IsGained);

    public static RowSet Decode(ReadOnlyMemory<byte> bytes)
    {
        var set = new RowSet();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Index: set.Index = field.Int64(); break;
                case Field.Code: set.Code = field.Int64(); break;
                case Field.Row: set.Rows.Add(EncodedRow.Decode(field.Bytes())); break;
                case Field.State: set.State = (RowsState)field.Int64(); break;
                case Field.Failure: set.Failure = field.Text(); break;
                case Field.Epoch: set.Epoch = field.Int64(); break;
            }
        }

        return set;
    }

    public bool Has(byte[] key) => Rows.Exists(row => row.Key.SequenceEqual(key));

    public bool HasSameRowsAs(List<EncodedRow> other)
    {
        for (var i = 0; i < Math.Min(Rows.Count, other.Count); i++)
        {
            if (!Rows[i].IsSameAs(other[i]))
                return false;
        }

        return Rows.Count == other.Count;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ByteWriter();
        var fields = new FieldWriter(bytes);
        var part = new ByteWriter(128);
        fields.Int64((int)Field.Index, Index);
        fields.Int64((int)Field.Code, Code);
        foreach (var row in Rows)
        {
            part.Truncate(0);
            row.Write(new FieldWriter(part));
            fields.Bytes((int)Field.Row, part.Written);
        }

        if (State is not RowsState.Current)
            fields.Int64((int)Field.State, (long)State);
        if (Failure.Length > 0)
            fields.Text((int)Field.Failure, Failure);
        if (Epoch > 0)
            fields.Int64((int)Field.Epoch, Epoch);
        return bytes.Memory;
    }
}
