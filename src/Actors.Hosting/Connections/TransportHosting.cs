using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Chooses the transport of Akka.Remote.</summary>
public static class TransportHosting
{
    /// <summary>Lets Akka.Remote send and receive many messages with one system call, without holding any back.</summary>
    /// <remarks>
    /// The transport talks to Akka's own, so nodes can change one by one. It runs on the thread pool, so a blocked pool delays the
    /// heartbeats of the Akka cluster. Of <c>akka.remote.dot-netty.tcp</c>, it uses the hosts, the ports, <c>tcp-reuse-addr</c>,
    /// <c>connection-timeout</c> and <c>maximum-frame-size</c>. Its TLS is that of <c>actors.tls.folder</c>, or that of Akka.Remote.
    /// </remarks>
    public static AkkaConfigurationBuilder WithBufferedTransport(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var transport = StreamTransport.ClassName;
        return builder
            .AddHocon(SharedTransport.Behind(transport), HoconAddMode.Prepend)
            .AddHocon($"akka.remote.dot-netty.tcp.transport-class = \"{transport}\"", HoconAddMode.Append);     // without replication
    }
}
