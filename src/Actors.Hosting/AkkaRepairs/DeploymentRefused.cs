using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Hosting;

/// <summary>Replaces Akka's serializer for remote deployment. It refuses every message, so that no other system can create an actor on this node.</summary>
/// <remarks>
/// A deployment message names the type of an actor and the arguments of its constructor. Akka's untrusted mode would also refuse messages that Akka.Cluster needs. The setting
/// <c>akka.actor.serializers.daemon-create</c> selects this serializer. An application that deploys actors to its nodes must set it back to Akka's own.
/// </remarks>
internal sealed class DeploymentRefused(ExtendedActorSystem system) : Serializer(system)
{
    /// <summary>The id of Akka's serializer for remote deployment.</summary>
    public override int Identifier => 3;

    /// <summary>False, because the message itself contains the type names.</summary>
    public override bool IncludeManifest => false;

    /// <summary>Refuses.</summary>
    /// <exception cref="SerializationException">Always.</exception>
    public override byte[] ToBinary(object obj) =>
        throw new SerializationException("actors cannot be deployed to another node: start the actor there, or set akka.actor.serializers.daemon-create to \"Akka.Remote.Serialization.DaemonMsgCreateSerializer, Akka.Remote\"");

    /// <summary>Refuses.</summary>
    /// <exception cref="SerializationException">Always.</exception>
    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException("a message that creates an actor on this node (serializer 3) is refused");
}
