using System.Runtime.Serialization;
using Actors.Hosting;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Serialization;

namespace Actors;

/// <summary>Refuses a message of an entity that could not travel between nodes, also while the entity is on this one.</summary>
/// <remarks>Otherwise the mistake would show only in production, as a timeout.</remarks>
internal sealed class MessageCheck(ActorSystem system)
{
    private const string FrameSize = "akka.remote.dot-netty.tcp.maximum-frame-size";

    /// <summary>About what Akka.Remote adds to a message, with the paths of its sender and its recipient.</summary>
    private const int EnvelopeBytes = 1_000;

    private readonly bool _writesValues = system.Settings.Setup.Get<OnSingleNode>().HasValue;

    private long? FrameBytes => field ??= system.Settings.Config.GetByteSize(FrameSize);

    /// <exception cref="SerializationException">Another node could not get the message.</exception>
    public T Pass<T>(T message)
    {
        if (message is null)
            return message;
        var serializer = system.Serialization.FindSerializerFor(message);
        if (serializer is StoredOnlyJson)
            throw new SerializationException(StoredOnlyJson.Unnamed(message.GetType()));
        _ = Serialization.ManifestFor(serializer, message);     // a class may derive from one with a name
        if (_writesValues && system.Serialization.Serialize(message).Length is var bytes && bytes > FrameBytes - EnvelopeBytes)
            throw new SerializationException($"{message.GetType().Name} has {bytes} bytes: make it smaller, or raise {FrameSize}");
        return message;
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

    private IEnumerable<string> FaultsOf(Type request, Type reply)
    {
        if (IsUnnamed(request))
            yield return $"the request {request} has no declared name: give it [Name(\"a-name\")]";
        if (IsUnnamed(Nullable.GetUnderlyingType(reply) ?? reply))
            yield return $"the reply of {request}, {KeyedGroup.TextOf(reply)}, has no declared name: answer with a record with a [Name]";
    }

    private bool IsUnnamed(Type type) =>
        type is { IsAbstract: false, ContainsGenericParameters: false } && type != typeof(object)
        && system.Serialization.FindSerializerForType(type) is StoredOnlyJson;

    /// <summary>A single node sends nothing. So the check also writes each message, to find one that is lossy or too large.</summary>
    internal sealed class OnSingleNode : Setup;
}
