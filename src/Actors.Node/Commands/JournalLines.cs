using System.Globalization;
using System.Text.Json;
using Actors.Persistence;

namespace Actors.Node.Commands;

/// <summary>The ids and records of a journal as tables. Users' text is escaped, so that each record has one line.</summary>
internal static class JournalLines
{
    private const string None = "-";

    public static IEnumerable<string> OfIds(IReadOnlyList<JsonElement> ids) => TextTable.Lines(
    [
        ["id", "highest", "deleted to", "snapshot", "skipped"],
        .. ids.Select(id => Array.ConvertAll(["id", "highest", "deletedTo", "snapshot", "skipped"], name => Cell(id, name))),
    ]);

    /// <summary>A line for each event or snapshot, and below it one for each of its marks.</summary>
    public static IEnumerable<string> OfRecords(IReadOnlyList<JsonElement> records)
    {
        var rows = records.Select(record => (string[])
        [
            Cell(record, "sequenceNr"),
            record.GetProperty("time") is { ValueKind: JsonValueKind.String } time ? TextOf(time.GetDateTime()) : None,
            Joined([record.GetProperty("manifest"), record.GetProperty("adapterManifest")], " / "),
            Joined(record.GetProperty("tags").EnumerateArray(), ","),
            Cell(record, "size"),
            PayloadOf(record),
        ]);
        foreach (var (index, line) in TextTable.Lines([["number", "time", "manifest", "tags", "bytes", "payload"], .. rows]).Index())
        {
            yield return line;
            if (index == 0)
                continue;
            foreach (var mark in records[index - 1].GetProperty("marks").Deserialize<SkipMark[]>(JsonSerializerOptions.Web)!)
                yield return $"  {Of(mark)}";
        }
    }

    public static string Of(SkipMark mark) => EscapedText.Escape(
        $"{(mark.Skipped ? "skipped" : "taken back")} by {mark.By} at {TextOf(mark.Time)}"
        + (mark.Reason.Length > 0 ? $": {mark.Reason}" : ""));

    /// <summary>JSON has tabs and line ends only between its tokens, so spaces can replace them.</summary>
    public static string OneLine(JsonElement json) => json.GetRawText().Replace('\r', ' ').Replace('\n', ' ').Replace('\t', ' ');

    private static string PayloadOf(JsonElement record) => record.TryGetProperty("payload", out var json) ? OneLine(json)
        : record.TryGetProperty("payloadText", out var text) ? EscapedText.Escape(text.GetString()!)
        : record.TryGetProperty("payloadBase64", out var bytes) ? $"base64:{bytes.GetString()}"
        : "(too large for a line: 'actors journal payload' writes it)";

    private static string Cell(JsonElement item, string name) => Joined([item.GetProperty(name)], "");

    private static string Joined(IEnumerable<JsonElement> values, string separator)
        => string.Join(separator, values.Select(value => $"{value}").Where(value => value.Length > 0)) is { Length: > 0 } text
            ? EscapedText.Escape(text)
            : None;

    private static string TextOf(DateTime time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
