using System.Runtime.Serialization;
using Actors.EntityRuntime;
using Actors.Typed;
using Akka.Actor;
using Akka.Hosting;
using Akka.Serialization;

namespace Actors;

/// <summary>Gives the reply to an ask a form that has the same result on this node and on another one.</summary>
internal sealed class PortableReplies(MessageCheck check)
{
    /// <summary>An exception's message may quote any data, and a reply must fit into a frame.</summary>
    private const int MaxMessageLength = 2_000;

    public static void AddSerializer(AkkaConfigurationBuilder akka) =>
        akka.WithCustomSerializer("actors-null-reply", [typeof(NullReply)], system => new NullSerializer(system));

    public static string MessageOf(Exception failure) =>
        failure.Message.Length <= MaxMessageLength ? failure.Message : $"{failure.Message[..MaxMessageLength]}...";

    public object? Translate(object? reply, bool isRemote)
    {
        reply = UnionType.Unwrap(reply);
        if (reply is Status.Failure { Cause: not null } failure)
            return TranslateFailure(failure, isRemote);

        // A caller on this node checks the reply itself.
        if (!isRemote || reply is EntityAnswer)
            return reply;
        try
        {
            return check.Pass(reply) ?? NullReply.Instance;
        }
        catch (SerializationException e)
        {
            return new Status.Failure(new SerializationException(e.Message));
        }
    }

    // An ask throws the cause, so it does without a state that cannot travel.
    private Status.Failure TranslateFailure(Status.Failure failure, bool isRemote)
    {
        if (check.CopyOf(failure) is { } copy)
            return isRemote ? failure : copy;
        return failure.State is null
            ? new Status.Failure(new FailureReplyException(failure.Cause.GetType().Name, MessageOf(failure.Cause)))
            : TranslateFailure(new Status.Failure(failure.Cause), isRemote);
    }

    /// <summary>Akka.Remote refuses to send null. But each node reads a message of Akka's serializer for null as null.</summary>
    private sealed class NullReply
    {
        public static readonly NullReply Instance = new();
    }
}
