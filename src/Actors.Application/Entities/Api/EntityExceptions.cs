using System.Runtime.Serialization;
using Actors.Replication.Operations;

// Akka.Remote sends the fields of GetObjectData, and makes the exception with its serialization constructor.
#pragma warning disable SYSLIB0051, CS0672

namespace Actors;

/// <summary>An entity could not answer a request. Unless <see cref="NotApplied"/> is true, it may have stored events.</summary>
/// <remarks>The message names the entity, the request and the cause. The log of the entity's node has the stack trace.</remarks>
public sealed class EntityFailedException : Exception
{
    /// <summary>Makes a failure with its reason.</summary>
    public EntityFailedException(string message, bool isTransient) : base(message) => IsTransient = isTransient;

    private EntityFailedException(SerializationInfo info, StreamingContext context) : base(info, context) =>
        IsTransient = info.GetInt32(nameof(IsTransient)) != 0;

    /// <summary>True when the journal has failed, the entity has stopped, or its constructor has thrown.</summary>
    public bool IsTransient { get; }

    /// <summary>True when the request has not changed its entity, and never will. It is safe to send it again.</summary>
    public bool NotApplied => HasChangedNothing && !this.Has(FailureMark.MayBeApplied);

    /// <summary>It is not serialized, because an entity that passes this failure on has had its own request.</summary>
    internal bool HasChangedNothing { get; init; }

    /// <inheritdoc/>
    public override void GetObjectData(SerializationInfo info, StreamingContext context)
    {
        base.GetObjectData(info, context);
        info.AddValue(nameof(IsTransient), IsTransient ? 1 : 0);       // Akka.Remote has no serializer for a bool
    }
}

/// <summary>Replaces an exception in an entity's <c>Status.Failure</c> that could not travel between nodes. It has its message.</summary>
/// <remarks>The caller gets it on the entity's own node too, so a test sees what a cluster does.</remarks>
public sealed class FailureReplyException : Exception
{
    /// <summary>Makes the replacement of an exception.</summary>
    public FailureReplyException(string typeName, string message) : base(message) => TypeName = typeName;

    private FailureReplyException(SerializationInfo info, StreamingContext context) : base(info, context) =>
        TypeName = info.GetString(nameof(TypeName)) ?? "";

    /// <summary>The name of the exception's class, without its namespace.</summary>
    public string TypeName { get; }

    /// <inheritdoc/>
    public override void GetObjectData(SerializationInfo info, StreamingContext context)
    {
        base.GetObjectData(info, context);
        info.AddValue(nameof(TypeName), TypeName);
    }
}
