using Actors.Replication.Backlog;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The result of a command. The client gets it now and on every retry.</summary>
/// <param name="Outcome">How the request ended.</param>
/// <param name="Payload">The state machine's reply.</param>
/// <param name="Index">The index at which the command was applied; 0 when it was not.</param>
/// <param name="Error">The reason in one line, unless the outcome is Ok.</param>
internal readonly record struct Applied(Outcome Outcome, ReadOnlyMemory<byte> Payload, long Index, string Error)
{
    public void Write(ByteWriter writer)
    {
        writer.Byte((byte)Outcome);
        writer.Int64(Index);
        writer.Block(Payload.Span);
        writer.Text(Error);
    }

    /// <summary>A refusal that a retry cannot change before <paramref name="wait"/> has passed.</summary>
    public static Applied Later(TimeSpan wait, string why) => new(Outcome.Overloaded, BitConverter.GetBytes((long)wait.TotalMilliseconds), 0, why);

    /// <summary>The time that was given to <see cref="Later"/>; zero when there is none.</summary>
    public TimeSpan RetryAfter => Outcome is Outcome.Overloaded && Payload.Length == 8 ? TimeSpan.FromMilliseconds(BitConverter.ToInt64(Payload.Span)) : TimeSpan.Zero;

    /// <param name="revision">Given when the refusal is in the log, and so holds for every copy of the command.</param>
    public static Applied UntilUpgrade(string why, long revision = 0) => new(Outcome.Overloaded, new byte[] { 1 }, revision, why);

    /// <summary>True when the command may succeed later in a roll-out. The client then submits it again until its time-out.</summary>
    public bool AwaitsUpgrade => Outcome is Outcome.Overloaded && Payload.Length == 1;

    /// <summary>True when a read model is still being built. The client then repeats the query until its time-out.</summary>
    public bool AwaitsCatchUp => Outcome is Outcome.Unavailable && Payload.Length == 1;

    /// <summary>True for the result of a <see cref="BlamedException"/>. No other failure has a payload.</summary>
    public static bool IsBlame(in GroupReply reply) => reply is { Outcome: Outcome.Failed, Payload.IsEmpty: false };

    public static Applied Read(ref ByteReader reader)
    {
        var outcome = (Outcome)reader.Byte();
        var index = reader.Int64();
        return new Applied(outcome, reader.Block(), index, reader.Text());
    }

    /// <summary>False for an exception of this replica alone. The other replicas would not get the same result for the command.</summary>
    public static bool IsDeterministic(Exception e) => e is not (StoreFailedException or InvariantViolation or OutOfMemoryException);

    /// <summary>The result of a command or query that has thrown.</summary>
    public static Applied Failure(Exception e, long revision) => e switch
    {
        NotNowException { AwaitsUpgrade: true } => UntilUpgrade(e.Message, revision),
        NotNowException { AwaitsCatchUp: true } => new(Outcome.Unavailable, new byte[] { 1 }, 0, e.Message),
        NotNowException => new(Outcome.Overloaded, default, 0, e.Message),
        BlamedException => new(Outcome.Failed, new byte[] { 1 }, revision, e.Message),
        ElsewhereException => new(Outcome.Elsewhere, default, revision, Shortened(e.Message)),
        CommandRejectedException => new(Outcome.Failed, default, revision, Shortened(e.Message)),
        MalformedException => new(Outcome.Failed, default, revision, Applier.UnknownOperation.Text),
        _ => new(Outcome.Failed, default, revision, Shortened($"the state machine failed: {e.GetType().Name}")),
    };

    private static string Shortened(string line) => line.Length <= 512 ? line : line[..512];
}
