using Actors.Hosting.Configuration;
using Akka.Configuration;

namespace Actors.Persistence;

/// <summary>The setting <c>actors.erase-within</c>, and the times that follow from it.</summary>
/// <param name="Limit">From an erasure until no node's file has its data.</param>
internal sealed record ErasureBound(TimeSpan Limit)
{
    public const string Setting = $"actors.{Key}";

    public static readonly TimeSpan Longest = TimeSpan.FromDays(3_650);

    private const string Key = "erase-within";

    private static readonly TimeSpan Default = TimeSpan.FromDays(7);
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(10);

    /// <summary>A purge begins when an erasure is so old. The rest of the time is for the purge, and for nodes that are down.</summary>
    public TimeSpan PurgeAfter => Limit / 2;

    /// <summary>A purge covers the erasures of at least this age, and leaves younger replies and messages alone.</summary>
    public TimeSpan Settling => Limit / 4;

    /// <summary>The pause before a further try, and the longest one between two looks at the journal.</summary>
    public TimeSpan Interval => TimeSpan.FromTicks(Math.Min(Limit.Ticks / 32, TimeSpan.TicksPerHour));

    /// <exception cref="ConfigurationException">The value is no time, or is out of range.</exception>
    public static ErasureBound In(Config config)
    {
        var limit = config.HasPath(Setting) ? SettingsBlock.Of(config, "actors").Duration(Key, Default) : Default;
        return limit >= Shortest && limit <= Longest
            ? new ErasureBound(limit)
            : throw new ConfigurationException($"{Setting} must be from {Shortest.TotalSeconds} s to {Longest.Days} d: the default is 7 d");
    }
}
