using System.Runtime.Serialization;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Calls;

/// <summary>Puts messages into frames and takes them out, with the serializers and the limit of Akka.Remote.</summary>
internal sealed class CallPayloads(ExtendedActorSystem system)
{
    /// <summary>What Akka.Remote adds to a detour, beside the names of the two systems and hosts.</summary>
    private const int DetourBytes = 140;

    private readonly long _maxBytes = (system.Settings.Config.GetByteSize(MessageCheck.FrameSize) ?? 0)
        - DetourBytes - (2 * system.Name.Length) - (system.Provider.DefaultAddress.Host?.Length ?? 0);

    public int MaxBytes => (int)Math.Clamp(_maxBytes, 0, int.MaxValue);

    public static (int Serializer, string Manifest, byte[] Payload) Serialize(ExtendedActorSystem system, object? message, long maxBytes)
    {
        var serializer = system.Serialization.FindSerializerFor(message);
        var payload = Serialization.WithTransport(system, (serializer, message, maxBytes), static state =>
            MessageCheck.Serialize(state.serializer, state.message, state.maxBytes));
        return (serializer.Identifier, Serialization.ManifestFor(serializer, message) ?? "", payload);
    }

    public static object? Deserialize(ActorSystem system, int serializer, string manifest, byte[] payload) => StoredOnlyJson.AsMessage(
        (system.Serialization, serializer, manifest, payload),
        static state => state.Serialization.Deserialize(state.payload, state.serializer, state.manifest));

    /// <summary>Returns the reason when the message cannot travel; usually null.</summary>
    public SerializationException? Write(CallFrame frame, object? message, Address? to = null)
    {
        try
        {
            (frame.Serializer, frame.Manifest, frame.Payload) = message is EntityMessage own
                ? (EntitySerializer.Id, EntitySerializer.ManifestOf(own), own.Encode())
                : Serialize(system, message, _maxBytes);
            return frame.MaxLength + (to?.Host.Length ?? 0) > _maxBytes ? MessageCheck.TooLarge(message, frame.Payload.Length) : null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)     // the application's serializers run here
        {
            return new SerializationException(PortableReplies.MessageOf(e));
        }
    }

    /// <summary>Makes a frame the reply or the refusal of its call.</summary>
    public void WriteAnswer(CallFrame frame, object? message, Address? to = null)
    {
        if (message is CallRefusal refusal)
        {
            frame.Kind = FrameKind.Refusal;
            frame.Reason = refusal.Reason;
            frame.IsOverload = refusal.IsOverload;
        }
        else if (Write(frame, message, to) is { } failure)
        {
            var unsent = new SerializationException($"the entity has run the request, but its reply is not sent: {failure.Message}");
            Write(frame, new Status.Failure(unsent), to);
        }
    }

    /// <summary>The message for the call of a reply or a refusal.</summary>
    public object? ReadAnswer(CallFrame frame)
    {
        if (frame.Kind is FrameKind.Refusal)
            return new CallRefusal(frame.Reason, frame.IsOverload);
        return Read(frame, out var reply) is { } failure ? new Status.Failure(failure) : reply;
    }

    /// <summary>Returns the reason when this node cannot read the message; usually null.</summary>
    public SerializationException? Read(CallFrame frame, out object? message)
    {
        try
        {
            message = frame.Serializer == EntitySerializer.Id
                ? EntitySerializer.Decode(frame.Payload, frame.Manifest)
                : Deserialize(system, frame.Serializer, frame.Manifest, frame.Payload.ToArray());
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            message = null;
            return new SerializationException(PortableReplies.MessageOf(e));
        }
    }
}
