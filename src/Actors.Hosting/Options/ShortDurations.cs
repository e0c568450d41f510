using System.Globalization;
using Actors.Delivery;
using Akka.Actor;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>
/// Finds settings that are shorter than Akka's timers can measure. Akka's scheduler checks its timers once per <c>akka.scheduler.tick-duration</c>, 10 ms by
/// default.
/// </summary>
/// <remarks>Released versions accept such settings, so they cause a warning and not an error.</remarks>
internal static class ShortDurations
{
    /// <summary>Warns about each duration in <paramref name="timers"/> that is too short for <paramref name="system"/>.</summary>
    public static void Warn(ActorSystem system, IEnumerable<(string Setting, TimeSpan Duration)> timers)
    {
        foreach (var line in In(timers, system.Settings.Config.GetTimeSpan("akka.scheduler.tick-duration")))
            system.Log.Warning("{0}", line);
    }

    /// <summary>One line for each duration below <paramref name="tick"/>. Zero means at once and needs no timer.</summary>
    public static IEnumerable<string> In(IEnumerable<(string Setting, TimeSpan Duration)> timers, TimeSpan tick) =>
        timers.Where(timer => timer.Duration > TimeSpan.Zero && timer.Duration < tick).Select(timer => string.Create(
            CultureInfo.InvariantCulture,
            $"{timer.Setting} = {timer.Duration.TotalMilliseconds} ms is too short for Akka's timers, so it takes longer: write {tick.TotalMilliseconds} ms or more"));

    /// <summary>The settings of a node that need timers.</summary>
    public static IEnumerable<(string Setting, TimeSpan Duration)> Timers(NodeSettings settings) =>
    [
        ("actors.client.request-timeout", settings.Client.RequestTimeout),
        ("actors.client.min-retransmit", settings.Client.MinRetransmit),
        .. settings.Groups.SelectMany(group => Named(
            $"actors.groups.{group.Id}",
            ("heartbeat-interval", group.HeartbeatInterval),
            ("election-timeout", group.ElectionTimeout),
            ("kick-after", group.KickAfter),
            ("state-flush-interval", group.StateFlushInterval))),
        .. settings.BroadcastGroups.SelectMany(group => Named(
            $"actors.broadcast.{group.Id}",
            ("batch-delay", group.BatchDelay),
            ("heartbeat-interval", group.HeartbeatInterval),
            ("election-timeout", group.ElectionTimeout),
            ("min-retransmit", group.MinRetransmit))),
    ];

    /// <summary>The settings of a reliable link that need timers.</summary>
    public static IEnumerable<(string Setting, TimeSpan Duration)> Timers(string link, DeliverySettings settings) => Named(
        $"actors.links.{link}",
        ("min-retransmit", settings.MinRetransmit),
        ("initial-retransmit", settings.InitialRetransmit),
        ("max-retransmit", settings.MaxRetransmit),
        ("consumer-timeout", settings.ConsumerTimeout));

    private static IEnumerable<(string Setting, TimeSpan Duration)> Named(string block, params (string Key, TimeSpan Duration)[] timers) =>
        timers.Select(timer => ($"{block}.{timer.Key}", timer.Duration));
}
