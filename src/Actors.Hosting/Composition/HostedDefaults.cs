using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Defaults for every actor system that a .NET host starts and stops.</summary>
internal static class HostedDefaults
{
    // The host stops the system after its web server. Akka's own hook would stop it at the signal, under the accepted requests.
    private const string NoShutdownHook = "akka.coordinated-shutdown.run-by-clr-shutdown-hook = off";
    private const string CreatorCheck = "akka.actor.serialize-creators";

    public static AkkaConfigurationBuilder WithHostedDefaults(this AkkaConfigurationBuilder builder) => builder
        .AddHocon(ActorsConfig.Default, HoconAddMode.Append)
        .AddHocon(DirectConnections.Serializer, HoconAddMode.Append)        // peers send to a restarted node as soon as its port is open
        .AddHocon(NoShutdownHook, HoconAddMode.Append);

    public static AkkaConfigurationBuilder WithTransport(this AkkaConfigurationBuilder builder, NodeIdentity? tls)
    {
        if (tls is not null)
            builder.AddHocon(tls.ToConfig(), HoconAddMode.Prepend).AddSetup(tls.ToSetup());
        return builder.AddHocon(SharedTransport.Around(builder.Hocon(), hasIdentity: tls is not null), HoconAddMode.Prepend);
    }

    /// <summary>For a call that gives the application an Akka cluster. Several of Akka's own actors in it fail that check.</summary>
    public static AkkaConfigurationBuilder WithoutCreatorCheck(this AkkaConfigurationBuilder builder)
    {
        if (!builder.Configuration.GetOrElse(Config.Empty).GetBoolean(CreatorCheck))
            return builder;
        return builder.AddHocon($"{CreatorCheck} = off", HoconAddMode.Prepend).AddStartup((system, _) =>
            system.Log.Warning("{0} is turned off, because Akka.Cluster cannot run with it: remove the setting", CreatorCheck));
    }
}
