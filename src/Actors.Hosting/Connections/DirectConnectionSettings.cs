using System.Net;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>The TCP connections beside Akka.Remote that carry the messages of replication and broadcast.</summary>
public sealed record DirectConnectionSettings
{
    /// <summary>False sends all messages of this process by Akka.Remote, which is slower, and opens no second port. Default true.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>The port to listen on, at the address that Akka.Remote binds. Null, the default, lets the system choose one.</summary>
    public int? Port { get; init; }

    /// <summary>The port that other processes connect to, behind a port mapping. Null, the default, for <see cref="Port"/>.</summary>
    public int? PublicPort { get; init; }

    /// <exception cref="ConfigurationException">One line that names the setting.</exception>
    internal DirectConnectionSettings Validated()
    {
        foreach (var (name, port) in new[] { ("port", Port), ("public-port", PublicPort) })
        {
            if (port is < 1 or > IPEndPoint.MaxPort)
                throw new ConfigurationException($"actors.direct.{name} = {port} is not a port: 1 to 65535");
        }

        return PublicPort is not null && Port is null
            ? throw new ConfigurationException("actors.direct.public-port needs actors.direct.port, the port that it is mapped to")
            : this;
    }
}
