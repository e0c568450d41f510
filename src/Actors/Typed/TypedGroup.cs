using System.Runtime.CompilerServices;
using System.Text;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Typed;

/// <summary>The client of a group that runs a <see cref="StateMachine{TCommand, TReply}"/>.</summary>
/// <remarks>A cancellation ends the waiting. A command that was already sent may still be applied.</remarks>
/// <param name="group">The group, or a shard key of a keyspace.</param>
/// <param name="codec">The codec of the state machine; null for <see cref="JsonCodec.Default"/>.</param>
public class TypedGroup<TCommand, TReply>(IReplicatedGroup group, IValueCodec? codec = null)
{
    private readonly IValueCodec _codec = LosslessJson.For(codec);

    /// <summary>Submits a command, and returns the reply when the command is committed and applied.</summary>
    /// <param name="command">The command.</param>
    /// <param name="token">An idempotency token. A command with a known token is not applied again, and gets the first reply.</param>
    /// <param name="timeout">Null for the configured request time-out.</param>
    /// <exception cref="OperationFailedException">There is no reply. The message and <see cref="OperationFailedException.NotApplied"/> say whether the command was applied.</exception>
    public async Task<TReply> SubmitAsync(TCommand command, string? token = null, TimeSpan? timeout = null)
    {
        var tokenBytes = Encoding.UTF8.GetBytes(token ?? "");
        var reply = await group.TrySubmitAsync(Encode(command), tokenBytes, timeout).ConfigureAwait(false);
        if (reply.Outcome is Outcome.TokenReused)
            reply = await FindFirstReplyAsync(command, tokenBytes, timeout).ConfigureAwait(false) ?? reply;
        return Decode<TReply>(reply, reply.NotApplied ? "the command was not applied"
            : reply.Outcome is Outcome.Ok ? "the command was applied" : "the command may have been applied");
    }

    /// <summary>Answers a command that changes nothing, without an entry in the log.</summary>
    /// <exception cref="OperationFailedException">There is no reply.</exception>
    public async Task<TReply> QueryAsync(TCommand query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
        => Decode<TReply>(await group.TryQueryAsync(Encode(query), mode, timeout).ConfigureAwait(false), "the query failed");

    /// <inheritdoc cref="SubmitAsync(TCommand, string?, TimeSpan?)"/>
    [OverloadResolutionPriority(-1)]
    public Task<TReply> SubmitAsync(TCommand command, CancellationToken cancellation, string? token = null, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => SubmitAsync(command, token, timeout), cancellation);

    /// <inheritdoc cref="QueryAsync(TCommand, ReadMode, TimeSpan?)"/>
    [OverloadResolutionPriority(-1)]
    public Task<TReply> QueryAsync(
        TCommand query, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => QueryAsync(query, mode, timeout), cancellation);

    /// <summary>Asks a query that the state machine answers with <see cref="IAnswers{TQuery, TAnswer}"/>.</summary>
    /// <exception cref="OperationFailedException">There is no answer.</exception>
    public async Task<TAnswer> QueryAsync<TAnswer>(IQuery<TAnswer> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(query);
        var verdict = $"the query {query.GetType().Name} failed";
        var request = Encode(query, QueryKind.Encode, verdict);
        return Decode<TAnswer>(await group.TryQueryAsync(request, mode, timeout).ConfigureAwait(false), verdict);
    }

    /// <inheritdoc cref="QueryAsync{TAnswer}(IQuery{TAnswer}, ReadMode, TimeSpan?)"/>
    [OverloadResolutionPriority(-1)]
    public Task<TAnswer> QueryAsync<TAnswer>(
        IQuery<TAnswer> query, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => QueryAsync(query, mode, timeout), cancellation);

    /// <summary>Shows the stored collections, messages and timers, as an operator sees them.</summary>
    public StateInspector Inspect() => new(group);

    /// <summary>Null unless an earlier release may have sent the same command with this token.</summary>
    private async Task<GroupReply?> FindFirstReplyAsync(TCommand command, byte[] token, TimeSpan? timeout)
    {
        foreach (var form in EarlierForms.Of(command, _codec))
        {
            byte[] request = [(byte)TypedRequest.Command, .. form];
            var reply = await group.TrySubmitAsync(request, token, timeout).ConfigureAwait(false);

            // The token is known, so an attempt that does not get through must not say "not applied".
            if (reply.Outcome is not Outcome.TokenReused)
                return reply with { Outcome = reply.Outcome.After(Outcome.Unknown) };
        }

        return null;
    }

    private byte[] Encode(TCommand command) => Encode(
        command, (value, with) => [(byte)TypedRequest.Command, .. LosslessJson.EncodeCommand(value, with)], "the command was not applied");

    private byte[] Encode<T>(T value, Func<T, IValueCodec, byte[]> encode, string verdict)
    {
        try
        {
            using (new EncodingLimit(GroupSettings.MaxCommandBytesLimit))
                return encode(value, _codec);
        }
        catch (EncodingLimitException e)
        {
            throw new OperationFailedException(Outcome.TooLarge, $"group '{group.Id}': {verdict}: {e.Message}");
        }
        catch (CommandRejectedException e)
        {
            throw new OperationFailedException(Outcome.Failed, $"group '{group.Id}': {verdict}: {e.Message}");
        }
    }

    private T Decode<T>(GroupReply reply, string verdict)
    {
        if (reply.Outcome is not Outcome.Ok)
            throw Failure(reply.Error);
        try
        {
            return _codec.Decode<T>(reply.Payload.Span);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw Failure($"the reply cannot be read as {typeof(T).Name}: {e.Message}");
        }

        OperationFailedException Failure(string reason) => new(reply.Outcome, $"group '{group.Id}': {verdict}: {reason}");
    }
}
