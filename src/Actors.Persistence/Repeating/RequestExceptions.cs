namespace Actors.Persistence;

/// <summary>The entity's <see cref="RequestMemory"/> has no room for a new request. Ask again later, with the same id.</summary>
public sealed class RequestMemoryFullException(string message) : Exception(message);

/// <summary>A request id is no UUID of version 7, or its time is too far from the entity's. An earlier attempt may have counted.</summary>
public sealed class InvalidRequestIdException(string message) : Exception(message);
