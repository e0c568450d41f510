using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>One step of a restore: the idempotency tokens in a range must no longer confirm the writes that the backup may lack.</summary>
/// <param name="Saved">The backup has all writes in the range up to this revision; 0 when that is not known.</param>
/// <param name="From">The first token, with its place.</param>
/// <param name="To">Null for the end.</param>
internal sealed record TokenReview(UInt128 Backup, long Saved, byte[] From, byte[]? To)
{
    public static TokenReview Of(in Operation operation)
    {
        var reader = new ByteReader(operation.Content);
        var (from, to) = (reader.Block().ToArray(), reader.Block().ToArray());
        return new TokenReview(operation.Backup, operation.Revision, from, to.Length > 0 ? to : null);
    }

    public Operation ToOperation()
    {
        var writer = new ByteWriter();
        writer.Block(From);
        writer.Block(To);
        return Operation.ReviewTokens(Backup, Saved, writer.Memory);
    }

    /// <summary>The reply is where the next step begins. It is empty when the step has found no token.</summary>
    public byte[] ApplyTo(Tokens tokens) => tokens.Doubt(From, To, Saved, PurgeStep.Tokens);

    /// <summary>Appends the steps for the whole range. Returns true when it has any token.</summary>
    public async Task<bool> RunAsync(GroupOperations group, CancellationToken cancellation)
    {
        for (var (step, hasTokens) = (this, false); ; hasTokens = true)
        {
            var reply = await group.OperateAsync(step.ToOperation(), cancellation).ConfigureAwait(false);
            if (reply.Payload.IsEmpty)
                return hasTokens;
            step = step with { From = reply.Payload.ToArray() };
        }
    }
}
