using System.Data.Common;
using System.Runtime.CompilerServices;
using Actors.Wire;
using Akka.Configuration;

namespace Actors.Persistence.Import;

/// <summary>What one table says about an id.</summary>
/// <param name="Newest">The latest time of its rows, in ticks.</param>
internal readonly record struct SqlSummary(string Id, IdSummary Summary, long Newest);

/// <summary>Reads the tables of a journal of Akka.Persistence.Sql.</summary>
internal sealed class SqlEvents
{
    private readonly SqlTable _events;
    private readonly SqlTable? _tags;       // null when the tags are in a column
    private readonly SqlTable? _metadata;
    private readonly RowRate _rate;
    private readonly string? _serializer;
    private readonly string _separator;
    private readonly string _ordering;
    private readonly string _number;
    private readonly string _isDeleted;
    private readonly string _select;

    /// <param name="readsTagColumn">What the application's queries read, if the plugin writes its tags in both ways.</param>
    public SqlEvents(SqlDatabase database, string pluginId, Config plugin, bool readsTagColumn, RowRate rate)
    {
        var tagMode = plugin.GetString("tag-write-mode", "TagTable").ToUpperInvariant();
        var hasTagColumn = tagMode == "CSV" || (tagMode == "BOTH" && readsTagColumn);
        var events = _events = new SqlTable(database, pluginId, plugin, "journal");
        _tags = hasTagColumn ? null : new SqlTable(database, pluginId, plugin, "tag");
        _metadata = plugin.GetBoolean("delete-compatibility-mode") ? new SqlTable(database, pluginId, plugin, "metadata") : null;
        (_rate, _serializer, _separator) = (rate, plugin.GetString("serializer"), plugin.GetString("tag-separator", ";"));
        (_ordering, _number, _isDeleted) = (events["ordering"], events["sequence-number"], events["deleted"] + events.Dialect.IsTrue);
        string[] columns =
        [
            _ordering, events.Id, _number, $"CASE WHEN {_isDeleted} THEN 1 ELSE 0 END", events["created"],
            events.IsOn("use-writer-uuid-column") ? events["writer-uuid"] : "NULL",
            events["identifier"], events["manifest"], events["message"], hasTagColumn ? events["tags"] : "NULL",
        ];
        _select = $"SELECT {string.Join(", ", columns)} FROM {events.Name}";
    }

    public string Table => _events.Name;

    public SqlTable Rows => _events;

    /// <summary>The highest ordering; 0 for an empty table.</summary>
    public ValueTask<long> EndAsync(CancellationToken stop) =>
        _events.QueryAsync($"SELECT MAX({_ordering}) FROM {Table}", null, stop).Select(row => SqlTable.NumberAt(row, 0)).FirstAsync(stop);

    /// <summary>The rows after one ordering and up to another.</summary>
    public IAsyncEnumerable<Row> BetweenAsync(long after, long to, CancellationToken stop) => RowsAsync(
        last => $"{_select} WHERE {_ordering} > {last?.Place ?? after} AND {_ordering} <= {to} ORDER BY {_ordering}", ids: null, stop);

    /// <summary>The ids that have rows after an ordering.</summary>
    public IAsyncEnumerable<string> IdsAfterAsync(long after, CancellationToken stop) => _events
        .ScanAsync($"SELECT DISTINCT {_events.Id} FROM {Table} WHERE {_ordering} > {after}", ids: null, stop)
        .Select(row => row.GetString(0));

    /// <summary>The rows of an id within its summary, up to an ordering.</summary>
    /// <exception cref="InvalidDataException">Two rows have the same number.</exception>
    public async IAsyncEnumerable<Row> OfIdAsync(string id, IdSummary numbers, long to, [EnumeratorCancellation] CancellationToken stop)
    {
        var before = (Row?)null;
        await foreach (var row in RowsAsync(After, [id], stop).Where(row => !row.IsDeleted).ConfigureAwait(false))
        {
            if (row.Number == before?.Number)
                throw new InvalidDataException(
                    $"{row.Name} has the same number as the one at offset {before.Place}: delete one of the rows");
            yield return before = row;
        }

        FormattableString After(Row? last) => $"""
            {_select} WHERE {_events.HasId([id])} AND {_number} BETWEEN {last?.Number ?? numbers.Deleted + 1} AND {numbers.Highest}
            AND ({_number} > {last?.Number ?? 0} OR {_ordering} > {last?.Place ?? 0}) AND {_ordering} <= {to}
            ORDER BY {_number}, {_ordering}
            """;
    }

    /// <summary>Summarizes the rows up to an ordering, in one scan.</summary>
    /// <param name="ids">Null for all ids.</param>
    public IAsyncEnumerable<SqlSummary> SummariesAsync(IReadOnlyList<string>? ids, long to, CancellationToken stop)
    {
        FormattableString query = $"""
            SELECT {_events.Id} AS id, MAX({_number}) AS highest, MIN(CASE WHEN {_isDeleted} THEN NULL ELSE {_number} END) AS lowest,
            SUM(CASE WHEN {_isDeleted} THEN 0 ELSE 1 END) AS live, MAX({_events["created"]}) AS newest,
            SUM(CASE WHEN {_isDeleted} THEN 0 ELSE {IdSummary.HashInSql(_ordering, _events["created"])} END) AS hashes
            FROM {Table} WHERE {_ordering} <= {to} AND {_events.HasId(ids)} GROUP BY {_events.Id}
            """;

        // The plugins before Akka.Persistence.Sql delete all rows, and keep the highest number in another table.
        if (_metadata is { } kept)
        {
            query = $"""
                SELECT id, MAX(highest), MIN(lowest), SUM(live), MAX(newest), SUM(hashes) FROM ({query} UNION ALL
                SELECT {kept.Id}, {kept["sequence-number"]}, NULL, 0, 0, 0 FROM {kept.Name} WHERE {kept.HasId(ids)}) parts GROUP BY id
                """;
        }

        return _events.ScanAsync(query, ids, stop).Select(row =>
        {
            var (highest, events) = (SqlTable.NumberAt(row, 1), SqlTable.NumberAt(row, 3));
            var summary = new IdSummary(highest, events == 0 ? highest : SqlTable.NumberAt(row, 2) - 1, events)
            {
                EventSum = SqlTable.NumberAt(row, 5),
            };
            return new SqlSummary(ImportTarget.Checked(row.GetString(0)), summary, SqlTable.NumberAt(row, 4));
        });
    }

    /// <exception cref="InvalidDataException">The database finds rows for the id that spell it differently.</exception>
    public async Task RefuseOtherSpellingsAsync(string id, CancellationToken stop)
    {
        foreach (var table in new[] { _events, _metadata }.OfType<SqlTable>())
        {
            var rows = table.ScanAsync($"SELECT {table.Id} FROM {table.Name} WHERE {table.HasId([id])}", [id], stop);
            await foreach (var row in rows.ConfigureAwait(false))
                SqlTable.RefuseOtherSpelling(id, row.GetString(0));
        }
    }

    private static string[] Sorted(IEnumerable<string> tags) =>
        [.. tags.Where(tag => tag.Length > 0).Distinct().Order(StringComparer.Ordinal)];

    private async IAsyncEnumerable<Row> RowsAsync(
        Func<Row?, FormattableString> query, IReadOnlyList<string>? ids, [EnumeratorCancellation] CancellationToken stop)
    {
        await foreach (var page in _events.PagesAsync(query, ids, Read, _rate, stop).ConfigureAwait(false))
        {
            var tags = await TagsAsync(page, isRange: ids is null, stop).ConfigureAwait(false);
            foreach (var row in page)
                yield return tags?.Contains(row.Place) is true ? row with { Tags = Sorted(tags[row.Place]) } : row;
        }
    }

    // Tags commit with their event. So those of an event that was read are there, unless it is deleted by now.
    private async Task<ILookup<long, string>?> TagsAsync(List<Row> page, bool isRange, CancellationToken stop)
    {
        if (_tags is not { } table)
            return null;
        FormattableString places = $"BETWEEN {page[0].Place} AND {page[^1].Place}";
        if (!isRange)
            places = $"IN ({string.Join(", ", page.Select(row => row.Place))})";
        var ordering = table["ordering-id"];
        return await table.QueryAsync($"SELECT {ordering}, {table["tag-value"]} FROM {table.Name} WHERE {ordering} {places}", null, stop)
            .ToLookupAsync(row => SqlTable.NumberAt(row, 0), row => row.GetString(1), cancellationToken: stop).ConfigureAwait(false);
    }

    private Row Read(DbDataReader row)
    {
        var (place, id, number) = (SqlTable.NumberAt(row, 0), ImportTarget.Checked(row.GetString(1)), SqlTable.NumberAt(row, 2));
        if (place < 1 || number < 1)
            throw new InvalidDataException($"event {number} of '{id}' at offset {place} is refused: numbers and offsets begin at 1");
        var (manifest, payload) = (SqlTable.TextAt(row, 7), SqlTable.BytesAt(row, 8));
        var content = new ByteWriter(payload.Length + (2 * manifest.Length) + 64);

        // The plugin stores no manifest of an adapter. It hands its adapters that of the serializer.
        PayloadCodec.WriteEventHeader(content, SqlTable.NumberAt(row, 4), SqlTable.TextAt(row, 5), manifest);
        PayloadCodec.WritePayloadHeader(content, SqlTable.SerializerAt(row, 6), manifest, _serializer);
        content.Raw(payload);
        var tags = SqlTable.TextAt(row, 9) is { Length: > 0 } joined ? Sorted(joined.Split(_separator)) : [];
        return new Row(id, number, content.Memory) { Place = place, IsDeleted = SqlTable.NumberAt(row, 3) != 0, Tags = tags };
    }
}
