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
    /// <summary>True when nothing is left. A purge then removes the shard key from the files.</summary>
    public bool IsComplete => Messages + Effects + Channels == 0;

    /// <exception cref="OperationFailedException">There is no reply.</exception>
    internal static async Task<ShardKeyDeletion> RequestAsync(IReplicatedGroup shardKey, bool forgetsSenders)
    {
        byte[] request = [(byte)TypedRequest.DeleteShardKey, forgetsSenders ? (byte)1 : (byte)0];
        var reply = await shardKey.SubmitAsync(request).ConfigureAwait(false);
        if (reply.Outcome is not Outcome.Ok)
        {
            var verdict = reply.NotApplied ? "was not deleted" : "may have been deleted";
            var why = MachineCall.UnknownCommand.Matches(reply.Error) ? "all nodes must have been up with this version" : reply.Error;
            throw new OperationFailedException(reply.Outcome, $"keyspace '{shardKey.Id}': the shard key {verdict}: {why}");
        }

        var r = new ByteReader(reply.Payload);
        return new(r.Int64(), r.Int64(), r.Int64());
    }

    /// <summary>Deletes the shard key of the command, and returns the encoded result.</summary>
    internal static byte[] Apply(MachineCall call, bool forgetsSenders)
    {
        var (context, state) = (call.Context, call.Context.State);
        state.DeleteRange([(byte)CellKind.Dictionary], [(byte)CellKind.Effects]);
        var timers = RowKeys.All(RowKind.Timer);
        state.DeleteRange(timers.From, timers.To);
        Outbox.Erase(context);
        if (forgetsSenders)
            Received.ForgetAll(context);
        var effects = new EffectOutbox(call);
        effects.Erase();

        var left = new ByteWriter(24);
        left.Int64(CountOf(RowKind.Message));
        left.Int64(effects.Count);
        left.Int64(CountOf(RowKind.Channel) + CountOf(RowKind.Received));
        context.ForgetTokens([], null, int.MaxValue);
        return left.ToArray();

        long CountOf(RowKind kind) => RowKeys.Scan(state, kind).LongCount();
    }
}
