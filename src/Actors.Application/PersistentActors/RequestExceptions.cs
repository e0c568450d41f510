using System.Runtime.Serialization;

// Akka.Remote makes an exception with its serialization constructor. Without one, a caller on another node would get no cause.
#pragma warning disable SYSLIB0051

namespace Actors.Persistence;

/// <summary>The entity's <see cref="RequestMemory"/> has no room for a new request. Ask again later, with the same id.</summary>
public sealed class RequestMemoryFullException : Exception
{
    /// <summary>Makes a refusal with its reason.</summary>
    public RequestMemoryFullException(string message) : base(message)
    {
    }

    private RequestMemoryFullException(SerializationInfo info, StreamingContext context) : base(info, context)
    {
    }
}

/// <summary>A request id is no UUID of version 7, or its time is too far from the entity's. An earlier attempt may have counted.</summary>
public sealed class InvalidRequestIdException : Exception
{
    /// <summary>Makes a refusal with its reason.</summary>
    public InvalidRequestIdException(string message) : base(message)
    {
    }

    private InvalidRequestIdException(SerializationInfo info, StreamingContext context) : base(info, context)
    {
    }
}
