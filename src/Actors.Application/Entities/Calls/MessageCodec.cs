using System.Runtime.Serialization;
using Actors.Backups;
using Actors.Calls;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Persistence;
using Actors.Typed;
using Actors.Wire;
using Akka.Actor;

namespace Actors.EntityRuntime;

/// <summary>Turns requests, replies, messages and effects into bytes at once, so that no later change of an object alters them.</summary>
/// <remarks>It follows the rules of the wire, also for what the journal stores. Null has no bytes.</remarks>
internal sealed class MessageCodec(ExtendedActorSystem system, Declarations declarations, Upgrades upgrades, IComparesContracts? contracts)
    : IValueCodec
{
    /// <summary>What the envelopes, the ids and Akka.Remote add to a request or a reply.</summary>
    private const int EnvelopeBytes = 2_000;

    private readonly long _maxBytes = (system.Settings.Config.GetByteSize(MessageCheck.FrameSize) ?? int.MaxValue) - EnvelopeBytes;

    /// <summary>The first bytes of a value, which name its serializer and its type.</summary>
    public static ReadOnlyMemory<byte> TypeOf(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        PayloadCodec.ReadPayloadHeader(ref reader);
        return bytes[..^reader.Remaining];
    }

    /// <exception cref="SerializationException">The value cannot travel between nodes.</exception>
    public ReadOnlyMemory<byte> Write(object? value)
    {
        if (value is null)
            return default;
        var (serializer, manifest, payload) = CallPayloads.Serialize(system, value, _maxBytes);
        if (payload.Length > _maxBytes)
            throw MessageCheck.TooLarge(value, payload.Length);
        var bytes = new ByteWriter(16 + (3 * manifest.Length) + payload.Length);
        PayloadCodec.WritePayloadHeader(bytes, serializer, manifest);
        bytes.Raw(payload);
        return bytes.Length <= _maxBytes ? bytes.Memory : throw MessageCheck.TooLarge(value, bytes.Length);
    }

    public object? Read(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
            return null;
        var reader = new ByteReader(bytes);
        var (serializer, manifest) = PayloadCodec.ReadPayloadHeader(ref reader);
        return CallPayloads.Deserialize(system, serializer, manifest, reader.Raw(reader.Remaining).ToArray());
    }

    /// <inheritdoc cref="IComparesContracts.RequireWhole"/>
    public void RequireWhole(object message) => contracts?.RequireWhole(message);

    /// <summary>Tells the cluster that values with the name of this one may wait in the journal.</summary>
    public void NoteWaiting(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        if (!bytes.IsEmpty && PayloadCodec.ReadPayloadHeader(ref reader) is (NamedTypeSerializer.Id, var name))
            contracts?.NoteStored(name, StoredIn.Messages);
    }

    /// <inheritdoc cref="RequestFingerprint.Canonical"/>
    public long? CanonicalFingerprintOf(object request) => RequestFingerprint.Canonical(request, system, declarations.Trial.Serializer);

    byte[] IValueCodec.Encode<T>(T value) => Write(UnionType.Unwrap(value)).ToArray();

    T IValueCodec.Decode<T>(ReadOnlySpan<byte> bytes) =>
        UnionType.Wrap<T>(upgrades.ToReadable(Read(bytes.ToArray())!, UnionType.CasesOf(typeof(T))));
}
