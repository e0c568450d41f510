using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Actors.Persistence;

namespace Actors.Hosting.Http;

// The answers of the routes below /v1/journals. ContinueWith is the 'after' or 'from' of the next page, and null after the last one.
internal sealed record JournalList(IReadOnlyList<JournalEntry> Journals);

internal sealed record JournalEntry(string Name, IReadOnlyList<string> Groups, IReadOnlyList<string> Plugins);

internal sealed record IdList(IReadOnlyList<JournalId> Ids, string? ContinueWith);

internal sealed record EventList(IReadOnlyList<RecordEntry> Events, long? ContinueWith);

internal sealed record SnapshotList(IReadOnlyList<RecordEntry> Snapshots, long? ContinueWith);

internal sealed record MarkList(IReadOnlyList<SkipMark> Marks);

/// <summary>An event or snapshot. It has one of the three payloads, or none when the payload is too large for a page.</summary>
internal sealed record RecordEntry(
    long SequenceNr,
    DateTime? Time,
    int? Serializer,
    string Manifest,
    string AdapterManifest,
    IReadOnlyList<string> Tags,
    long Size,
    bool Skipped,
    IReadOnlyList<SkipMark> Marks)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RawJson? Payload { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PayloadText { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PayloadBase64 { get; init; }

    /// <param name="record">The record.</param>
    /// <param name="asJson">False to give JSON as text too.</param>
    public static RecordEntry Of(JournalRecord record, bool asJson)
    {
        var isSkipped = record.Marks is [.., { Skipped: true }];
        var entry = new RecordEntry(
            record.Number, record.Time, record.Serializer, record.Manifest, record.AdapterManifest,
            record.Tags, record.Size, isSkipped, record.Marks);
        return record.Payload is not { } bytes ? entry
            : !Utf8.IsValid(bytes.Span) ? entry with { PayloadBase64 = Convert.ToBase64String(bytes.Span) }
            : asJson && RawJson.IsJson(bytes.Span) ? entry with { Payload = new RawJson(bytes) }
            : entry with { PayloadText = Encoding.UTF8.GetString(bytes.Span) };
    }
}

/// <summary>Stored JSON that becomes part of an answer byte for byte, so that no number is rounded.</summary>
[JsonConverter(typeof(Converter))]
internal sealed record RawJson(ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Leaves room for the levels of the answer, below the limit of 64 that many parsers have.</summary>
    private const int MaxDepth = 60;

    public static bool IsJson(ReadOnlySpan<byte> bytes)
    {
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { MaxDepth = MaxDepth });
        try
        {
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private sealed class Converter : JsonConverter<RawJson>
    {
        public override RawJson Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
            => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, RawJson value, JsonSerializerOptions options)
            => writer.WriteRawValue(value.Bytes.Span, skipInputValidation: true);
    }
}
