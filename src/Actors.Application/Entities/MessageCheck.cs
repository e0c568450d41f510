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
    private readonly bool _writesValues = system.Settings.Setup.Get<OnSingleNode>().HasValue;

    /// <exception cref="SerializationException">Another node could not get the message.</exception>
    public T Pass<T>(T message)
    {
        if (message is null)
            return message;
        var serializer = system.Serialization.FindSerializerFor(message);
        if (serializer is StoredOnlyJson)
            throw new SerializationException(StoredOnlyJson.Unnamed(message.GetType()));
        _ = Serialization.ManifestFor(serializer, message);     // a class may derive from one with a name
        if (_writesValues)
            _ = system.Serialization.Serialize(message);
        return message;
    }

    /// <summary>Checks the requests among <paramref name="types"/>, and their replies.</summary>
    /// <exception cref="ConfigurationException">One of them has no serializer.</exception>
    public void RequireNames(IEnumerable<Type> types)
    {
        var messages = from type in types
                       from contract in type.GetInterfaces()
                       where contract.IsGenericType && contract.GetGenericTypeDefinition() == typeof(IRequest<>)
                       from message in (Type[])[type, contract.GenericTypeArguments[0]]
                       where message is { IsAbstract: false, ContainsGenericParameters: false } && message != typeof(object)
                       select Nullable.GetUnderlyingType(message) ?? message;
        if (messages.FirstOrDefault(message => system.Serialization.FindSerializerForType(message) is StoredOnlyJson) is { } unnamed)
            throw new ConfigurationException(StoredOnlyJson.Unnamed(unnamed));
    }

    /// <summary>A single node sends nothing. So the check also writes each message, to find a value that would lose data.</summary>
    internal sealed class OnSingleNode : Setup;
}
