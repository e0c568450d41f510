using System.Text.Json;
using Actors.Hosting;
using Akka.Actor;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Hosting;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>The settings that fast failover changes and needs.</summary>
internal static class FailoverSettings
{
    private const string Timeout = "akka.cluster.fast-failover.timeout";
    private const string Provider = "akka.cluster.downing-provider-class";
    private const string Identification = "akka.cluster.singleton-proxy.singleton-identification-interval";
    private const string Delivery = "akka.remote.initial-system-message-delivery-timeout";

    private static readonly (string Key, Type Akkas, Type Gated)[] Mailboxes =
    [
        ("akka.actor.default-mailbox.mailbox-type", typeof(UnboundedMailbox), typeof(GatedMailbox)),
        ("akka.actor.mailbox.unbounded-queue-based.mailbox-type", typeof(UnboundedMailbox), typeof(GatedMailbox)),
        ("akka.actor.mailbox.unbounded-deque-based.mailbox-type", typeof(UnboundedDequeBasedMailbox), typeof(GatedDequeMailbox)),
    ];

    /// <exception cref="ConfigurationException">The application has its own default mailbox.</exception>
    public static void RequireAkkasMailboxes(Config config)
    {
        foreach (var (key, akkas, _) in Mailboxes)
        {
            if (config.GetString(key) is { } own && own.Split(',')[0].Trim() != akkas.FullName)
                throw new ConfigurationException($"{key} = {own} is refused: FastFailover needs Akka's default here");
        }
    }

    public static void AddTo(AkkaConfigurationBuilder builder)
    {
        var config = builder.Hocon();
        foreach (var (key, _, gated) in Mailboxes)
            Set(key, NameOf(gated));
        Set(RosterDowning.ResolverKey, config.HasPath(Provider) ? config.GetString(Provider) : NameOf(typeof(SplitBrainResolverProvider)));
        Set(Provider, NameOf(typeof(RosterDowning)));
        if (config.GetString(Identification, "1s") == "1s")     // this timer runs only while a proxy looks for its singleton
            Set(Identification, "200ms");
        builder.AddHocon($"{Delivery} = 2 d", HoconAddMode.Append);     // after that, a partition without a quorum ends in quarantines
        NodeRole.Add(builder, AkkaMembers.Role);
        NodeRole.Add(builder, Members.ErasureRoles.Known);
        if (Reconnects.Use.IsComplete)
            NodeRole.Add(builder, ReconnectStrategy.Role);

        void Set(string key, string? value) => builder.AddHocon($"{key} = {JsonSerializer.Serialize(value ?? "")}", HoconAddMode.Prepend);
    }

    /// <exception cref="ConfigurationException">The time-out is not valid.</exception>
    public static TimeSpan CheckedTimeout(ActorSystem system)
    {
        var config = system.Settings.Config;
        return DurationIn(config) is { TotalSeconds: >= 2 and <= 600 } timeout
            ? timeout
            : throw new ConfigurationException($"{Timeout} = {config.GetString(Timeout)} is refused: write a time from 2 s to 600 s");
    }

    private static TimeSpan? DurationIn(Config config)
    {
        try
        {
            return config.GetTimeSpan(Timeout);
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return null;
        }
    }

    private static string NameOf(Type type) => $"{type.FullName}, {type.Assembly.GetName().Name}";
}
