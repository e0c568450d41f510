using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>What is left of a deleted shard key. It goes by itself, unless it waits for an operator or a lost sender.</summary>
/// <param name="Messages">Its messages that wait. They are still delivered.</param>
/// <param name="Effects">Its effects that wait. They are still carried out.</param>
/// <param name="Channels">Its senders and targets that have not closed their channel. That takes a second after the last message.</param>
public sealed record ShardKeyDeletion(long Messages, long Effects, long Channels)
{
    /// <summary>Timers and tokens have indexes, so they go row by row. One entry deletes so many of each.</summary>
    private const int RowsPerStep = 2_000;

    /// <summary>True when nothing is left. A purge then removes the shard key from the files.</summary>
    public bool IsComplete => Messages + Effects + Channels == 0;

    /// <exception cref="OperationFailedException">There is no reply.</exception>
    internal static async Task<ShardKeyDeletion> RequestAsync(IReplicatedGroup shardKey, bool forgetsSenders)
    {
        for (var cursor = ReadOnlyMemory<byte>.Empty; ;)
        {
            byte[] request = [(byte)TypedRequest.DeleteShardKey, forgetsSenders ? (byte)1 : (byte)0, .. cursor.Span];
            var reply = await shardKey.TrySubmitAsync(request).ConfigureAwait(false);
            if (reply.Outcome is not Outcome.Ok)
                throw FailureOf(shardKey, reply, isFirstStep: cursor.IsEmpty);

            var r = new ByteReader(reply.Payload);
            var left = new ShardKeyDeletion(r.Int64(), r.Int64(), r.Int64());
            if (r.Remaining == 0)
                return left;
            cursor = r.Block();
        }
    }

    /// <summary>Deletes the shard key of the command, and returns the encoded result. It has a cursor if a step must follow.</summary>
    /// <param name="cursor">The first idempotency token that no earlier step has seen.</param>
    internal static byte[] Apply(MachineCall call, bool forgetsSenders, byte[] cursor)
    {
        var (context, state) = (call.Context, call.Context.State);
        var limit = state.LibraryLevel >= GroupLevel.RangeDeletions ? RowsPerStep : int.MaxValue;
        state.DeleteRange([(byte)CellKind.Dictionary], [(byte)CellKind.Effects]);
        var timers = RowKeys.Scan(state, RowKind.Timer).Take(limit).Select(row => row.Key).ToList();
        timers.ForEach(state.Delete);
        Outbox.Erase(context);
        if (forgetsSenders)
            Received.ForgetAll(context);
        var effects = new EffectOutbox(call);
        effects.Erase();

        var left = new ByteWriter(24);
        left.Int64(CountOf(RowKind.Message));
        left.Int64(effects.Count);
        var channels = CountOf(RowKind.Channel) + CountOf(RowKind.Received);
        var nextToken = context.ForgetTokens(cursor, null, limit);
        var isLastStep = nextToken is null && timers.Count < limit;
        left.Int64(isLastStep ? channels : channels + 1);       // the reply is stored, so this number stays
        if (!isLastStep)
            left.Block(nextToken ?? [0]);       // no token is empty, so the next step sees all
        return left.ToArray();

        long CountOf(RowKind kind) => RowKeys.Scan(state, kind).LongCount();
    }

    private static OperationFailedException FailureOf(IReplicatedGroup shardKey, GroupReply reply, bool isFirstStep)
    {
        var why = reply.Error;
        if (!isFirstStep)
            return new(Outcome.Unknown, $"keyspace '{shardKey.Id}': the shard key is deleted in part, so repeat the call: {why}");
        var verdict = reply.NotApplied ? "was not deleted" : "may have been deleted";
        return new(reply.Outcome, $"keyspace '{shardKey.Id}': the shard key {verdict}: {why}");
    }
}
