using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Wire;

namespace Actors.Inspection;

/// <summary>Makes stored events, messages, timers and effects readable. It loads no type of the application.</summary>
internal static class EntityEntries
{
    /// <summary>Leaves room for the levels of the answer, below the limit of 64 that many parsers have.</summary>
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 60 };

    public static EntityEventEntry Of(JournalRecord record)
    {
        var payload = record.Payload is { } bytes ? JsonOf(bytes) : TextOf($"{record.Size} bytes: see 'actors journal payload'");
        var isSkipped = record.Marks is [.., { Skipped: true }];
        return new EntityEventEntry(record.Number, record.Time, record.Manifest, payload, ContextOf(record.Context), isSkipped);
    }

    public static EntityWaitingEntry Of(WaitingItem item, EntityAddress entity)
    {
        var parcel = Parcel.Decode(item.Row.Command);
        var (stamp, value) = PayloadStamp.Split(parcel.Payload);
        var reader = new ByteReader(value);
        var name = PayloadCodec.ReadPayloadHeader(ref reader).Manifest;
        var list = JsonNamingPolicy.CamelCase.ConvertName($"{(Enum.IsDefined(item.Row.List) ? item.Row.List : BacklogList.Effects)}");
        var time = BacklogPage.TimeOf(item.Row.Time);
        var isPlainReturn = parcel.Kind is ParcelKind.Return && item.Row.Trouble.Length == 0;
        return new EntityWaitingEntry(list, item.Id, time, SubjectOf(parcel, entity), name, JsonOf(value[^reader.Remaining..]))
        {
            Context = ContextOf(stamp.Context),
            Trouble = isPlainReturn ? parcel.Text : item.Row.Trouble,
        };
    }

    /// <summary>Null for no bytes.</summary>
    public static JsonElement? JsonOf(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
            return null;
        if (!Utf8.IsValid(bytes.Span))
            return TextOf($"base64:{Convert.ToBase64String(bytes.Span)}");
        try
        {
            return JsonElement.Parse(bytes.Span, Options);
        }
        catch (JsonException)
        {
            return TextOf(Encoding.UTF8.GetString(bytes.Span));
        }
    }

    private static JsonElement TextOf(string text) => JsonSerializer.SerializeToElement(text);

    private static JsonElement? ContextOf(string json) => JsonOf(Encoding.UTF8.GetBytes(json));

    private static string SubjectOf(Parcel parcel, EntityAddress entity) => parcel.Kind switch
    {
        ParcelKind.Timer => $"timer '{parcel.Text}'",
        ParcelKind.Effect => parcel.Text.Length > 0 ? $"effect '{parcel.Text}'" : "effect",
        ParcelKind.EffectResult => "result of an effect",
        ParcelKind.Tell => "Tell",
        _ when parcel.To.PersistenceId == entity.PersistenceId => $"{KindOf(parcel)} from {parcel.From.Type} '{parcel.From.Id}'",
        _ => $"{KindOf(parcel)} to {parcel.To.Type} '{parcel.To.Id}'",
    };

    private static string KindOf(Parcel parcel) => parcel.Kind is ParcelKind.Return ? "return" : "message";
}
