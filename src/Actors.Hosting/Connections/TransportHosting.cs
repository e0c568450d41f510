using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Chooses the transport of Akka.Remote.</summary>
internal static class TransportHosting
{
    /// <summary>Lets Akka.Remote send and receive many messages with one system call, without holding any back.</summary>
    public static AkkaConfigurationBuilder WithBufferedTransport(this AkkaConfigurationBuilder builder)
    {
        var transport = StreamTransport.ClassName;
        return builder
            .AddHocon(SharedTransport.Behind(transport), HoconAddMode.Prepend)
            .AddHocon($"akka.remote.dot-netty.tcp.transport-class = \"{transport}\"", HoconAddMode.Append);     // without replication
    }
}
