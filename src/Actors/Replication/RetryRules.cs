namespace Actors.Replication;

/// <summary>Says after which outcomes a request may be repeated.</summary>
internal static class RetryRules
{
    /// <summary>True when a repetition may succeed, and can do no harm.</summary>
    /// <param name="outcome">How the last attempt ended.</param>
    /// <param name="isIdempotent">True for a query, for a command with an idempotency token, and for one that is harmless twice.</param>
    public static bool MayRetry(this Outcome outcome, bool isIdempotent) => outcome switch
    {
        Outcome.Overloaded or Outcome.Unavailable or Outcome.Expired or Outcome.Elsewhere => true,
        Outcome.Unknown => isIdempotent,
        _ => false,
    };

    /// <summary>The outcome of all attempts together. An attempt that did not get through says nothing about the earlier ones.</summary>
    public static Outcome After(this Outcome last, Outcome earlier) =>
        earlier is Outcome.Unknown && last.MayRetry(isIdempotent: false) ? Outcome.Unknown : last;

    /// <summary>True when the request itself is at fault, so that a repetition is refused too.</summary>
    public static bool IsPermanentFailure(this Outcome outcome) => outcome is Outcome.Failed or Outcome.TokenReused or Outcome.TooLarge;

    /// <summary>True when the request is known to have changed nothing.</summary>
    /// <remarks>The first use of a reused token may have been the same request, in the form of another release.</remarks>
    public static bool IsNotApplied(this Outcome outcome) => outcome is not (Outcome.Ok or Outcome.Unknown or Outcome.TokenReused);

    /// <summary>True when the state machine has accepted or refused the request.</summary>
    /// <remarks>Work that must never be dropped is repeated until then, even after another permanent failure.</remarks>
    public static bool IsDecided(this Outcome outcome) => outcome is Outcome.Ok or Outcome.Failed;
}
