namespace Actors;

/// <summary>The constructor of an entity has thrown. Unlike a failed replay, that is transient.</summary>
internal sealed class ConstructorFailedException(Exception cause) : Exception(EntityFailure.OfConstructor(cause).Reason, cause);
