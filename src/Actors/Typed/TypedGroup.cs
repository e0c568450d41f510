using System.Text;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Typed;

/// <summary>The client of a group that runs a <see cref="StateMachine{TCommand, TReply}"/>.</summary>
/// <param name="group">The group, or a shard key of a keyspace.</param>
/// <param name="codec">The codec of the state machine; null for <see cref="JsonCodec.Default"/>.</param>
public sealed class TypedGroup<TCommand, TReply>(IReplicatedGroup group, IValueCodec? codec = null)
{
    private readonly IValueCodec _codec = LosslessJson.For(codec);

    /// <summary>Submits a command, and returns the reply when the command is committed and applied.</summary>
    /// <param name="command">The command.</param>
    /// <param name="token">An idempotency token. A command with a known token is not applied again, and gets the first reply.</param>
    /// <param name="timeout">Null for the configured request time-out.</param>
    /// <exception cref="OperationFailedException">There is no reply. The message and <see cref="OperationFailedException.NotApplied"/> say whether the command was applied.</exception>
    public async Task<TReply> SubmitAsync(TCommand command, string? token = null, TimeSpan? timeout = null)
    {
        var reply = await group.SubmitAsync(Encode(command), Encoding.UTF8.GetBytes(token ?? ""), timeout).ConfigureAwait(false);
        return Decode(reply, reply.NotApplied ? "the command was not applied" : reply.Outcome is Outcome.Ok ? "the command was applied" : "the command may have been applied");
    }

    /// <summary>Answers a command that changes nothing, without an entry in the log.</summary>
    /// <exception cref="OperationFailedException">There is no reply.</exception>
    public async Task<TReply> QueryAsync(TCommand query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
        => Decode(await group.QueryAsync(Encode(query), mode, timeout).ConfigureAwait(false), "the query failed");

    private byte[] Encode(TCommand command)
    {
        try
        {
            return [(byte)TypedRequest.Command, .. _codec.Encode(command)];
        }
        catch (CommandRejectedException e)
        {
            throw new OperationFailedException(Outcome.Failed, $"group '{group.Id}': the command was not applied: {e.Message}");
        }
    }

    private TReply Decode(GroupReply reply, string verdict)
    {
        if (reply.Outcome is not Outcome.Ok)
            throw Failure(reply.Error);
        try
        {
            return _codec.Decode<TReply>(reply.Payload.Span);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw Failure($"the reply cannot be read as {typeof(TReply).Name}: {e.Message}");
        }

        OperationFailedException Failure(string reason) => new(reply.Outcome, $"group '{group.Id}': {verdict}: {reason}");
    }
}
