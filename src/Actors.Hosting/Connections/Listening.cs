using System.Net.Sockets;
using Actors.Hosting.Platform;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Checks where this node's Akka.Remote listens: only on the node's own address in <c>actors.nodes</c>, and beyond loopback only with an explicit setting.</summary>
internal static class Listening
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    /// <summary>Refuses an address that other machines can reach, unless <paramref name="isAllowed"/>.</summary>
    /// <param name="setting">The name of the setting in HOCON.</param>
    /// <param name="value">The value of the setting.</param>
    /// <param name="host">The host in the value.</param>
    /// <param name="isAllowed">True when the node has TLS, or is configured to run without it.</param>
    /// <exception cref="ConfigurationException">The address is refused.</exception>
    public static void RequireAllowed(string setting, string value, string host, bool isAllowed)
    {
        if (!isAllowed && !new NodeAddress(host, 1).IsLoopback)
        {
            throw new ConfigurationException($"{setting} = {value} is refused: beyond loopback (127.0.0.1) nodes need TLS and a token (actors.tls.folder, which 'actors certs new' makes), "
                + "or actors.insecure = on in a network that nobody else can reach");
        }
    }

    /// <summary>Refuses a host name in <paramref name="config"/> that other machines can reach. <see cref="RequireListening"/> reports a missing one.</summary>
    /// <exception cref="ConfigurationException">The host is not a loopback address.</exception>
    public static void RequireHostName(Config config, bool isAllowed)
    {
        if (!config.IsEmpty && config.GetString($"{Tcp}.hostname") is { Length: > 0 } host)
            RequireAllowed($"{Tcp}.hostname", host, host, isAllowed);
        if (!config.IsEmpty && config.GetString($"{Tcp}.hostname") is "" && config.GetString($"{Tcp}.public-hostname") is { Length: > 0 })
            RequireAllowed($"{Tcp}.hostname", "\"\" (all addresses)", "0.0.0.0", isAllowed);
    }

    /// <summary>True when Akka.Remote uses TLS.</summary>
    public static bool HasTls(Config config) => !config.IsEmpty && config.GetBoolean($"{Tcp}.enable-ssl");

    /// <summary>Akka.Remote's addresses for a whole node behind a port mapping, as defaults for its own settings.</summary>
    /// <returns>Null when they name no public address.</returns>
    public static Config? MappedDefaults(Config config, NodeAddress node) =>
        config.HasPath($"{Tcp}.public-hostname") || config.HasPath($"{Tcp}.public-port")
            ? ConfigurationFactory.ParseString(
                $$"""{{Tcp}} { hostname = "{{node.Host}}", port = {{node.Port}}, """
                + $$"""public-hostname = "{{node.Host}}", public-port = {{node.Port}} }""")
            : null;

    /// <summary>True when Akka.Remote will listen on the very address in <c>actors.nodes</c>. Behind a port mapping, the node's address belongs to another machine.</summary>
    public static bool BindsOwnAddress(NodeSettings settings, Config config)
    {
        return settings.Address != NodeAddress.FromCluster && (config.IsEmpty || !(IsMapped("hostname") || IsMapped("port")));

        bool IsMapped(string name) => config.GetString($"{Tcp}.public-{name}") is not (null or "" or "0") and var shown && shown != config.GetString($"{Tcp}.{name}");
    }

    /// <summary>Takes the node's port before anything else starts. If another process has the port, Akka.Remote would report it only with pages of stack traces.</summary>
    /// <exception cref="ConfigurationException">The port is in use, or this machine does not have the address.</exception>
    public static HeldPort Hold(NodeSettings settings)
    {
        try
        {
            return new HeldPort(settings.Address.EndPoint);
        }
        catch (SocketException e)
        {
            throw new ConfigurationException($"{settings.AddressSetting} = {settings.Address}: cannot listen there: {e.Message}", e);
        }
    }

    /// <exception cref="ConfigurationException">The system has no remoting, or listens elsewhere than on its node's address.</exception>
    public static void RequireListening(ExtendedActorSystem system, NodeSettings settings)
    {
        var address = system.Provider.DefaultAddress;
        if (address.Port is not { } port)
            throw new ConfigurationException($"replication needs Akka.Remote: call WithRemoting(\"{settings.Address.Host}\", {settings.Address.Port})");
        var config = system.Settings.Config;
        var isAllowed = settings.Insecure || HasTls(config);
        if (settings.Tls is not null && !HasTls(config))
            throw new ConfigurationException($"actors.tls is set, but {Tcp}.enable-ssl is off: remove that setting");
        RequireHostName(config, isAllowed);
        var actual = new NodeAddress(address.Host, port);
        if (settings.Address != NodeAddress.FromCluster && actual != settings.Address)
            throw new ConfigurationException(
                $"{settings.AddressSetting} = {settings.Address}, but this system listens on {actual}: give Akka.Remote the same address");
        RequireAllowed($"{Tcp}.public-hostname", actual.Host, actual.Host, isAllowed);
        var open = !HasTls(config) && !actual.IsLoopback ? actual : settings is { Tls: null, Http.IsLoopback: false } ? settings.Http : null;
        if (open is not null)
            system.Log.Warning("insecure = on: connections of {0} are neither encrypted nor authenticated; anybody who can reach {1} can read and write everything", settings.Node, open);
    }
}
