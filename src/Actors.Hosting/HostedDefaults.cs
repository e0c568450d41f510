using Actors.Hosting.Connections;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Defaults for every actor system that a .NET host starts and stops.</summary>
internal static class HostedDefaults
{
    // The host stops the system after its web server. Akka's own hook would stop it at the signal, under the accepted requests.
    private const string NoShutdownHook = "akka.coordinated-shutdown.run-by-clr-shutdown-hook = off";

    public static AkkaConfigurationBuilder WithHostedDefaults(this AkkaConfigurationBuilder builder) => builder
        .AddHocon(ActorsConfig.Default, HoconAddMode.Append)
        .AddHocon(DirectConnections.Serializer, HoconAddMode.Append)        // peers send to a restarted node as soon as its port is open
        .AddHocon(NoShutdownHook, HoconAddMode.Append);
}
