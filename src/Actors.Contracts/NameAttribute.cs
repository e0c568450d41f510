namespace Actors;

/// <summary>
/// The name under which a message, event or snapshot is sent and stored, as JSON. Keep it, and rename the class as you like.
/// On an interface, it is the name of entities in <c>AddEntity</c>, for callers that lack their class.
/// </summary>
/// <remarks>
/// A member may be an <c>IActorRef</c>, an <c>ActorPath</c>, a <c>BigInteger</c> or an <c>AtLeastOnceDeliverySnapshot</c>. The
/// unconfirmed messages in such a snapshot must be named types or texts, with or without a <c>ShardingEnvelope</c>.
/// </remarks>
/// <param name="name">No other type of the application may have it.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum | AttributeTargets.Interface, Inherited = false)]
public sealed class NameAttribute(string name) : Attribute
{
    /// <summary>The declared name.</summary>
    public string Name => name;
}
