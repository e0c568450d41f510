using Actors.Delivery;
using Actors.Hosting.Configuration;
using Actors.Storage;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>The reliable links of one actor system; see <see cref="ReliableLinksHosting"/>.</summary>
public sealed class ReliableLinksOptions
{
    internal List<SenderOptions> Senders { get; } = [];

    internal List<ReceiverOptions> Receivers { get; } = [];

    /// <summary>The store that makes outbox and inbox durable. Nothing else may write to it. Null (default): unsettled messages are only in memory.</summary>
    public IStore? Store { get; set; }

    /// <summary>True gives each sender its own name in each process, for a program on several nodes. Default false.</summary>
    /// <remarks>See <see cref="ReliableDelivery.UniqueSenderName"/>. HOCON blocks keep the name from the code.</remarks>
    public bool UniqueSenderNames { get; set; }

    /// <summary>Adds the sending side of a link. The application gets it as <c>IRequiredActor&lt;TKey&gt;</c>.</summary>
    /// <param name="name">The name of the sender, unique among all senders to that receiver. The HOCON block <c>actors.links.NAME</c> may have its settings.</param>
    /// <param name="codec">Converts the messages.</param>
    /// <param name="to">The receiver's path, such as <c>akka.tcp://shop@10.0.0.2:4051/user/orders</c>; <c>actors.links.NAME.to</c> in HOCON overrides it. May be null if HOCON has it.</param>
    /// <param name="settings">The settings that apply where HOCON has none.</param>
    public void AddSender<TKey>(string name, IPayloadCodec codec, string? to = null, DeliverySettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(codec);
        Senders.Add(new SenderOptions(name, codec, to, settings ?? new DeliverySettings(), (registry, sender) => registry.Register<TKey>(sender)));
    }

    /// <summary>Adds the receiving side of links at <c>user/</c><paramref name="name"/>.</summary>
    /// <param name="name">The name of the receiver. The HOCON block <c>actors.links.NAME</c> may have its settings.</param>
    /// <param name="codec">The same codec as the senders use.</param>
    /// <param name="consumer">Creates or finds the local actor that gets the messages.</param>
    /// <param name="settings">The settings that apply where HOCON has none.</param>
    public void AddReceiver(string name, IPayloadCodec codec, Func<ActorSystem, IActorRegistry, IActorRef> consumer, DeliverySettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(codec);
        ArgumentNullException.ThrowIfNull(consumer);
        Receivers.Add(new ReceiverOptions(name, codec, consumer, settings ?? new DeliverySettings()));
    }

    internal sealed record SenderOptions(string Name, IPayloadCodec Codec, string? To, DeliverySettings Settings, Action<IActorRegistry, IActorRef> Register);

    internal sealed record ReceiverOptions(string Name, IPayloadCodec Codec, Func<ActorSystem, IActorRegistry, IActorRef> Consumer, DeliverySettings Settings);
}

/// <summary>Reliable links (<see cref="ReliableDelivery"/>) in an application that is assembled with Akka.Hosting.</summary>
/// <example>
/// <code>
/// services.AddAkka("desk", akka => akka
///     .AddHocon(config, HoconAddMode.Append)          // actors.links.desk-1 { to = "akka.tcp://shop@10.0.0.2:4051/user/orders", guarantee = effectively-once, level = processed }
///     .WithRemoting("10.0.0.1", 4051)
///     .WithReliableLinks(links => links.AddSender&lt;Orders&gt;("desk-1", PayloadCodec.Text)));
/// </code>
/// </example>
public static class ReliableLinksHosting
{
    /// <summary>Starts the links with the actor system. Settings in the HOCON added so far override those in the code.</summary>
    /// <exception cref="ConfigurationException">A setting is not valid, a block names no link, or a sender has no receiver. The message is one line.</exception>
    public static AkkaConfigurationBuilder WithReliableLinks(this AkkaConfigurationBuilder builder, Action<ReliableLinksOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new ReliableLinksOptions();
        configure(options);
        var config = builder.Configuration.GetOrElse(Config.Empty);
        LinksBlock.RequireNames(config, [.. options.Senders.Select(sender => sender.Name), .. options.Receivers.Select(receiver => receiver.Name)]);
        var receivers = options.Receivers.ConvertAll(receiver => receiver with { Settings = LinksBlock.Read(config, receiver.Name, receiver.Settings).Settings });
        var senders = options.Senders.ConvertAll(sender =>
        {
            var (settings, to) = LinksBlock.Read(config, sender.Name, sender.Settings);
            return sender with { To = Target(sender, to), Settings = LinksBlock.ValidatedForSender(settings, sender.Name) };
        });
        return builder
            .WithHostedDefaults()
            .WithHealthCheck("links", (system, _, _) => Task.FromResult(Health(system)), tags: ["replication"])
            .WithActors((system, registry) =>
            {
                var links = receivers.Select(receiver => (receiver.Name, receiver.Settings)).Concat(senders.Select(sender => (sender.Name, sender.Settings)));
                ShortDurations.Warn(system, links.SelectMany(link => ShortDurations.Timers(link.Name, link.Settings)));
                var delivery = new ReliableDelivery(system, options.Store, HostParts.Of(system).Clock);
                foreach (var receiver in receivers)
                    delivery.Receiver(receiver.Name, receiver.Consumer(system, registry), receiver.Codec, receiver.Settings);
                foreach (var sender in senders)
                {
                    var name = options.UniqueSenderNames ? delivery.UniqueSenderName(sender.Name) : sender.Name;
                    sender.Register(registry, delivery.Sender(name, sender.To!, sender.Codec, sender.Settings));
                }
            });
    }

    private static HealthCheckResult Health(ActorSystem system)
    {
        var faults = LinkHealth.Of(system).Faults;
        return faults.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join("; ", faults));
    }

    private static string Target(ReliableLinksOptions.SenderOptions sender, string? to)
    {
        var target = to ?? sender.To ?? throw new ConfigurationException($"actors.links.{sender.Name}.to is missing: the path of the receiver, such as \"akka.tcp://shop@10.0.0.2:4051/user/orders\"");
        if (!ActorPath.TryParse(target, out var path))
            throw new ConfigurationException($"actors.links.{sender.Name}.to = {target} is not the path of an actor, such as \"akka.tcp://shop@10.0.0.2:4051/user/orders\"");

        // Akka drops messages to another spelling of its address.
        return path.Address is { Host: { } host } address ? (new RootActorPath(address.WithHost(new NodeAddress(host, 1).Host)) / path.Elements).ToString() : target;
    }
}
