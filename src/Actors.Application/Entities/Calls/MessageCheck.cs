using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Actors.Calls;
using Actors.Hosting;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Actors;

/// <summary>Refuses a message of an entity that could not travel between nodes, also while the entity is on this one.</summary>
/// <remarks>Otherwise the mistake would show only in production, as a timeout.</remarks>
internal sealed class MessageCheck(ActorSystem system, bool isOnSingleNode)
{
    public const string FrameSize = "akka.remote.dot-netty.tcp.maximum-frame-size";

    /// <summary>About what Akka.Remote adds to a message, with the paths of its sender and its recipient.</summary>
    private const int EnvelopeBytes = 1_000;

    /// <summary>A single node sends nothing. So the check also writes each message, to find one that is lossy or too large.</summary>
    public bool IsOnSingleNode => isOnSingleNode;

    private long? FrameBytes => field ??= system.Settings.Config.GetByteSize(FrameSize);

    public static SerializationException TooLarge(object? message, int bytes) =>
        new($"{message?.GetType().Name} has {bytes} bytes: make it smaller, or raise {FrameSize}");

    /// <summary>Serializes a message. That stops early for a named type that is far over the limit.</summary>
    /// <exception cref="SerializationException">The message cannot be written.</exception>
    public static byte[] Serialize(Serializer serializer, object? message, long maxBytes)
    {
        try
        {
            using (new EncodingLimit((int)Math.Min(maxBytes, int.MaxValue)))
                return StoredOnlyJson.AsMessage((serializer, message), static state => state.serializer.ToBinary(state.message));
        }
        catch (EncodingLimitException)
        {
            throw new SerializationException($"{message?.GetType().Name} has over {maxBytes} bytes: make it smaller, or raise {FrameSize}");
        }
    }

    /// <exception cref="SerializationException">Another node could not get the message.</exception>
    public T Pass<T>(T message)
    {
        if (message is null)
            return message;
        var serializer = system.Serialization.FindSerializerFor(message);
        if (serializer is StoredOnlyJson)
            throw new SerializationException(StoredOnlyJson.Unnamed(message.GetType()));
        _ = Serialization.ManifestFor(serializer, message);     // a class may derive from one with a name
        if (IsOnSingleNode || message is Status)                // a status may contain any object
            Write(message);
        return message;
    }

    /// <summary>The failure as another node would get it. Null if its exception would not arrive with its type.</summary>
    public Status.Failure? CopyOf(Status.Failure failure)
    {
        try
        {
            var bytes = Write(failure);
            var serializer = system.Serialization.FindSerializerFor(failure);
            var copy = system.Serialization.Deserialize(bytes, serializer.Identifier, Serialization.ManifestFor(serializer, failure));
            return copy is Status.Failure { Cause: { } cause } arrived && cause.GetType() == failure.Cause.GetType() ? arrived : null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)     // the application's exception runs its own code here
        {
            return null;
        }
    }

    /// <summary>Checks the requests among <paramref name="types"/>, and their replies.</summary>
    /// <exception cref="ConfigurationException">One of them has no serializer.</exception>
    public void RequireNames(IEnumerable<Type> types)
    {
        List<string> faults =
        [
            .. from request in types
               from contract in request.GetInterfaces()
               where contract.IsGenericType && contract.GetGenericTypeDefinition() == typeof(IRequest<>)
               from fault in FaultsOf(request, contract.GenericTypeArguments[0])
               select fault,
        ];
        if (faults.Count > 0)
            throw new ConfigurationException(string.Join("; ", faults));
    }

    private byte[] Write(object message)
    {
        var bytes = CallPayloads.Serialize((ExtendedActorSystem)system, message, (FrameBytes - EnvelopeBytes) ?? int.MaxValue).Payload;
        if (bytes.Length > FrameBytes - EnvelopeBytes)
            throw TooLarge(message, bytes.Length);
        return bytes;
    }

    private IEnumerable<string> FaultsOf(Type request, Type reply)
    {
        foreach (var type in UnnamedIn(request))
            yield return $"the request {type} has no declared name: give it [Name(\"a-name\")]";
        foreach (var type in UnnamedIn(reply))
            yield return $"the reply of {request}, {KeyedGroup.TextOf(type)}, has no declared name: answer with a record with a [Name]";
    }

    /// <summary>The types without a serializer among a type, the cases of a union, and the subtypes of a closed class.</summary>
    public IEnumerable<Type> UnnamedIn(Type declared) => UnionType.CasesOf(declared).SelectMany(WithClosedSubtypes).Where(IsUnnamed);

    private static IEnumerable<Type> WithClosedSubtypes(Type type) =>
        type.GetCustomAttribute<IsClosedTypeAttribute>(inherit: false)?.DerivedTypes?.SelectMany(WithClosedSubtypes) ?? [type];

    private bool IsUnnamed(Type type) =>
        type is { IsAbstract: false, ContainsGenericParameters: false } && type != typeof(object)
        && system.Serialization.FindSerializerForType(Nullable.GetUnderlyingType(type) ?? type) is StoredOnlyJson;
}
