using System.Runtime.Serialization;
using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Actors.Wire;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;

namespace Actors.Persistence;

/// <summary>Turns events and snapshots into bytes and back, with the serializers of the actor system.</summary>
/// <param name="serializer">The name of the serializer for types without a binding; null for that of <c>System.Object</c>.</param>
internal sealed class PayloadCodec(ExtendedActorSystem system, Declarations declarations, IComparesContracts? contracts, string? serializer)
{
    /// <summary>In place of a serializer's id: an <see cref="ErasureMark"/>.</summary>
    public const int Erasure = int.MinValue + 1;

    /// <summary>In place of a serializer's id: a payload with a <see cref="EntityStore.PayloadStamp"/>.</summary>
    public const int Stamped = int.MinValue + 2;

    /// <summary>An event has its caller's context after this, as a part of the writer.</summary>
    private const char BeforeContext = '\n';

    /// <summary>In place of a serializer's id, which old rows of a database lack. The manifest is then the name of a type.</summary>
    private const int ByType = int.MinValue;

    private readonly ValueTrial? _trial = declarations.Trial.IsInUse ? declarations.Trial : null;

    /// <summary>The timestamp of an event, from the beginning of its bytes.</summary>
    public static long TimestampOf(ReadOnlyMemory<byte> content) => new ByteReader(content).Int64();

    /// <param name="context">JSON; empty for none.</param>
    public static string WriterWith(string writer, string context) => context.Length == 0 ? writer : $"{writer}{BeforeContext}{context}";

    /// <summary>Undoes <see cref="WriterWith"/>.</summary>
    public static (string Writer, string Context) SplitWriter(string stored) =>
        stored.IndexOf(BeforeContext, StringComparison.Ordinal) is >= 0 and var end ? (stored[..end], stored[(end + 1)..]) : (stored, "");

    /// <summary>Reads the fields with which an event begins. The manifest is that of the event adapter.</summary>
    public static (long Timestamp, string Writer, string Manifest) ReadEventHeader(ref ByteReader reader)
        => (reader.Int64(), reader.Text(), reader.Text());

    public static void WriteEventHeader(ByteWriter writer, long timestamp, string writerGuid, string manifest)
    {
        writer.Int64(timestamp);
        writer.Text(writerGuid);
        writer.Text(manifest);
    }

    /// <param name="id">Null lets each reader find the serializer by the type that the manifest names.</param>
    /// <param name="fallback">For that case, the name of the serializer for a type without a binding.</param>
    public static void WritePayloadHeader(ByteWriter writer, int? id, string manifest, string? fallback = null)
    {
        writer.Int32(id ?? ByType);
        writer.Text(id is null && fallback is not null ? $"{manifest}\n{fallback}" : manifest);
    }

    /// <summary>Reads the fields before the payload of an event or snapshot.</summary>
    public static (int Serializer, string Manifest) ReadPayloadHeader(ref ByteReader reader) => (reader.Int32(), reader.Text());

    /// <summary>The failure of a serializer or an adapter, with the <paramref name="record"/> that it could not read.</summary>
    public static SerializationException Unreadable(string record, Exception cause)
        => new($"{record} cannot be read: {cause.Message}", cause);

    /// <summary>The bytes of an event, and its tags.</summary>
    public (ReadOnlyMemory<byte> Content, IReadOnlyList<string> Tags) Encode(IPersistentRepresentation persistent)
    {
        var (payload, tags) = persistent.Payload is Tagged tagged ? (tagged.Payload, (IReadOnlyList<string>)[.. tagged.Tags]) : (persistent.Payload, []);
        var writer = new ByteWriter();
        var timestamp = persistent.Timestamp > 0 ? persistent.Timestamp : DateTime.UtcNow.Ticks;
        WriteEventHeader(writer, timestamp, persistent.WriterGuid ?? "", persistent.Manifest ?? "");
        Write(writer, payload, StoredIn.Events);
        return (writer.Memory, tags);
    }

    public IPersistentRepresentation Decode(StoredEvent stored, ReadOnlyMemory<byte> content)
    {
        var reader = new ByteReader(content);
        var (timestamp, writer, manifest) = ReadEventHeader(ref reader);
        var payload = Read(ref reader, StoredIn.Events);
        writer = SplitWriter(writer).Writer;
        return new Persistent(payload, stored.Number, stored.Id, manifest, isDeleted: false, ActorRefs.NoSender, writer, timestamp);
    }

    public ReadOnlyMemory<byte> Encode(object snapshot)
    {
        var writer = new ByteWriter();
        Write(writer, snapshot, StoredIn.None);
        return writer.Memory;
    }

    public object Decode(ReadOnlyMemory<byte> snapshot)
    {
        var reader = new ByteReader(snapshot);
        return Read(ref reader, StoredIn.None);
    }

    // Akka's JSON serializer reads each union as an empty one.
    private bool NeedsName(Type type) => (declarations.RequiresNames && !HostLogger.IsAkka(type)) || UnionType.Is(type);

    private void Write(ByteWriter writer, object payload, StoredIn place)
    {
        var chosen = system.Serialization.FindSerializerFor(payload, serializer);
        if (chosen is NewtonSoftJsonSerializer && NeedsName(payload.GetType()))
            throw new SerializationException(StoredOnlyJson.Unnamed(payload.GetType()));
        var manifest = Serialization.ManifestFor(chosen, payload);
        WritePayloadHeader(writer, chosen.Identifier, manifest);
        writer.Raw(Serialization.WithTransport(system, (chosen, payload), static state => state.chosen.ToBinary(state.payload)));
        _trial?.Try(payload);
        if (chosen is NamedTypeSerializer)
            contracts?.NoteStored(manifest, place);
    }

    private object Read(ref ByteReader reader, StoredIn place)
    {
        var (id, manifest) = ReadPayloadHeader(ref reader);
        var bytes = reader.Raw(reader.Remaining).ToArray();
        if (id == NamedTypeSerializer.Id)
        {
            contracts?.NoteStored(manifest, place);
            contracts?.NoteRead(manifest, bytes);
        }

        var value = id == ByType ? ReadByType(bytes, manifest.Split('\n')) : system.Serialization.Deserialize(bytes, id, manifest);
        contracts?.RequireWhole(value);
        return value;
    }

    private object ReadByType(byte[] bytes, string[] names)
    {
        var type = Type.GetType(names[0], throwOnError: true);
        var chosen = system.Serialization.FindSerializerForType(type, names.ElementAtOrDefault(1));
        return Serialization.WithTransport(system, (chosen, bytes, type), static state => state.chosen.FromBinary(state.bytes, state.type));
    }
}
