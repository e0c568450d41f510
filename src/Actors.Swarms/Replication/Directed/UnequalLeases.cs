using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Gives the members of a chain different lease times, as in a rolling change.</summary>
internal static class UnequalLeases
{
    /// <summary>For every third seed, each run of a node draws its own time. No time is longer than that of the group's settings.</summary>
    public static Func<SimNodeContext, GroupSettings, GroupSettings> Of(long seed) => (context, settings) =>
    {
        if (settings is not { Protocol: Protocol.Chain, HasLeases: true } || seed % 3 != 0)
            return settings;
        var random = SeededRandom.For(seed, $"lease {context.Id} {context.Life}");
        return settings with { LeaseDuration = random.Between(2 * settings.HeartbeatInterval, settings.LeaseDuration) };
    };
}
