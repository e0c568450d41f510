using System.Data.Common;
using System.Runtime.CompilerServices;
using Actors.Wire;
using Akka.Configuration;

namespace Actors.Persistence.Import;

/// <summary>Reads the table of a snapshot store of Akka.Persistence.Sql.</summary>
internal sealed class SqlSnapshots(SqlDatabase database, string pluginId, Config plugin, RowRate rate)
{
    private readonly SqlTable _table = new(database, pluginId, plugin, "snapshot");
    private readonly string? _serializer = plugin.GetString("serializer");

    public SqlTable Rows => _table;

    private string Number => _table["sequence-number"];

    /// <summary>The snapshots of an id after a number.</summary>
    /// <exception cref="InvalidDataException">The database finds rows for the id that spell it differently.</exception>
    public IAsyncEnumerable<Row> OfIdAsync(string id, long after, CancellationToken stop)
    {
        return _table.PagesAsync(After, [id], Read, rate, stop).SelectMany(page => page);

        FormattableString After(Row? last) => $"""
            SELECT {_table.Id}, {Number}, {_table["created"]}, {_table["serializerId"]}, {_table["manifest"]}, {_table["snapshot"]}
            FROM {_table.Name} WHERE {_table.HasId([id])} AND {Number} > {last?.Number ?? after} ORDER BY {Number}
            """;

        Row Read(DbDataReader row)
        {
            SqlTable.RefuseOtherSpelling(id, row.GetString(0));
            var content = new ByteWriter();
            PayloadCodec.WritePayloadHeader(content, SqlTable.SerializerAt(row, 3), SqlTable.TextAt(row, 4), _serializer);
            content.Raw(SqlTable.BytesAt(row, 5));
            return new Row(id, SqlTable.NumberAt(row, 1), content.Memory) { Time = SqlTable.NumberAt(row, 2) };
        }
    }

    /// <summary>Summarizes the snapshots in one scan, without their payloads.</summary>
    /// <param name="ids">Null for all ids.</param>
    public async IAsyncEnumerable<SqlSummary> SummariesAsync(IReadOnlyList<string>? ids, [EnumeratorCancellation] CancellationToken stop)
    {
        var columns = $"{_table.Id}, {Number}, {_table["created"]}";
        var rows = _table.ScanAsync($"SELECT {columns} FROM {_table.Name} WHERE {_table.HasId(ids)} ORDER BY {_table.Id}", ids, stop);
        var (id, sum, newest) = ((string?)null, 0L, 0L);
        await foreach (var row in rows.ConfigureAwait(false))
        {
            var (next, number, time) = (ImportTarget.Checked(row.GetString(0)), SqlTable.NumberAt(row, 1), SqlTable.NumberAt(row, 2));
            if (number < 0 || time < 0 || time > DateTime.MaxValue.Ticks)
                throw new InvalidDataException($"snapshot {number} of '{next}' is refused: its number or its time {time} is out of range");
            if (id is not null && id != next)
            {
                yield return new SqlSummary(id, new IdSummary { SnapshotSum = sum }, newest);
                (sum, newest) = (0, 0);
            }

            (id, sum, newest) = (next, sum + IdSummary.HashOfSnapshot(number, time), Math.Max(newest, time));
        }

        if (id is not null)
            yield return new SqlSummary(id, new IdSummary { SnapshotSum = sum }, newest);
    }
}
