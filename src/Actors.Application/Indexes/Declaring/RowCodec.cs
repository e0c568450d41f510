using System.Globalization;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Storage;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Indexes;

/// <summary>Turns the records of one index into rows for the journal, and reads their JSON.</summary>
internal sealed class RowCodec<TRow>(NamedTypeOptions options)
{
    private readonly IndexLayout _layout = IndexLayout.Of(typeof(TRow));
    private readonly LosslessJson _json = NamedJson.Create(options);
    private readonly bool _isPlain = options.Codec == JsonCodec.Default && PlainTypes.IsPlain(typeof(TRow));

    public TRow Decode(ReadOnlySpan<byte> json) => _json.Decode<TRow>(json);

    /// <summary>The rows in the order of their keys.</summary>
    /// <exception cref="CommandRejectedException">They are over a limit, or one cannot be stored.</exception>
    public List<EncodedRow> Encode(List<TRow> records)
    {
        if (records.Count > IndexLimits.Rows)
            throw Refusal($"an entity may have {IndexLimits.Rows} rows, and this one would have {records.Count}");
        var rows = records.ConvertAll(Encode);
        if (rows.Count > 1)
            rows = [.. rows.OrderBy(row => row.Key, BytesComparer.Instance)];
        var bytes = 0;
        for (var i = 0; i < rows.Count; i++)
        {
            bytes += rows[i].Key.Length + rows[i].Value.Length;
            if (i > 0 && rows[i].IsUnique && rows[i].Key.SequenceEqual(rows[i - 1].Key))
                throw Refusal("the entity would have the same unique key twice");
        }

        return bytes <= IndexLimits.Bytes
            ? rows
            : throw Refusal($"the rows of an entity may have {IndexLimits.Bytes} bytes, and these would have {bytes}");
    }

    private EncodedRow Encode(TRow record)
    {
        if (record is null)
            throw new InvalidOperationException($"Index has added null to '{_layout.Name}': add no row instead");
        var row = new EncodedRow { IsUnique = _layout.IsUnique };
        WriteKey(record, row);
        row.Amount = Convert.ToInt64(_layout.Summed?.GetValue(record), CultureInfo.InvariantCulture);
        var json = _json.EncodeUnchecked(record);
        var needsReadBack = !_isPlain || PlainTypes.MayHaveBrokenText(json);
        if (needsReadBack && Array.Find(_json.Check(record, json), options.Refuses) is { } loss)
            throw Refusal(loss.Text);
        row.Value = json;
        return row;
    }

    private void WriteKey(object record, EncodedRow row)
    {
        var key = new ByteWriter(64);
        foreach (var part in _layout.Keys)
        {
            var value = part.Member.GetValue(record);
            try
            {
                part.Write(value, key);
            }
            catch (ArgumentException e)
            {
                throw Refusal(e.Message);
            }

            row.IsUnique &= value is not null;
            if (row.FirstPart == 0)
                row.FirstPart = key.Length;
            if (part.HasTotals || (row.IsUnique && part == _layout.Keys[^1]))
                row.Counted = [.. row.Counted, key.Length];
        }

        if (key.Length > IndexLimits.KeyBytes)
            throw Refusal($"a key may have {IndexLimits.KeyBytes} bytes, and this one would have {key.Length}");
        row.Key = key.ToArray();
    }

    private CommandRejectedException Refusal(string reason) => new($"in the index '{_layout.Name}', {reason}");
}

/// <summary>The first three hold for one entity in one index. They bound the work of a log entry.</summary>
internal static class IndexLimits
{
    public const int Rows = 256;
    public const int Bytes = 32 << 10;
    public const int KeyBytes = 1_024;
    public const int PageRows = 1_000;
    public const int PageBytes = 8 << 20;
}
