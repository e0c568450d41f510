using Actors.Timing;

namespace Actors.Replication;

/// <summary>How a node calls the handler of effects.</summary>
public sealed record EffectSettings
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(7);

    /// <summary>The most calls that run on one node at the same time, each for another shard key. Default 256.</summary>
    /// <remarks>Lower it for a handler that computes for long, because it takes cores from the replicas.</remarks>
    public int MaxConcurrency { get; init; } = 256;

    /// <summary>A call that takes longer is cancelled, and counts as a failure. Default 10 minutes.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>A call that cannot renew its claim for so long is cancelled, and begins again. Default 15 s, at least 1 s.</summary>
    /// <remarks>It must outlast a failover. The calls of a dead node wait for this time.</remarks>
    public TimeSpan ClaimTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The pause after the first failure of an effect. It doubles with each further one. Default 1 s.</summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause between two attempts. Default 10 minutes.</summary>
    public TimeSpan MaxRetryAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>One line about the first setting that is not valid; null when all are.</summary>
    internal string? Flaw => MaxConcurrency < 1
        ? $"{nameof(MaxConcurrency)} = {MaxConcurrency} must be at least 1"
        : FlawOf(nameof(CallTimeout), CallTimeout, TimeSpan.FromMilliseconds(1))
            ?? FlawOf(nameof(ClaimTimeout), ClaimTimeout, TimeSpan.FromSeconds(1))
            ?? FlawOf(nameof(RetryAfter), RetryAfter, TimeSpan.FromMilliseconds(1))
            ?? FlawOf(nameof(MaxRetryAfter), MaxRetryAfter, RetryAfter);

    internal TimeSpan PauseAfter(int attempts) => new Backoff(RetryAfter, MaxRetryAfter).PauseAfter(attempts - 1);

    private static string? FlawOf(string name, TimeSpan value, TimeSpan least) =>
        value >= least && value <= Longest ? null : $"{name} = {value} must be from {least} to {Longest.Days} days";
}
