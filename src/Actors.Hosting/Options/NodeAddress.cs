using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Actors.Hosting;

/// <summary>A host and a TCP port, such as <c>127.0.0.1:4051</c> or <c>[::1]:4051</c>. Two spellings of one host are the same address.</summary>
/// <param name="Host">An IP address or a host name; see <see cref="Host"/>.</param>
/// <param name="Port">1 to 65,535.</param>
public readonly record struct NodeAddress(string Host, int Port)
{
    private const string Form = "write host:port with a port from 1 to 65535, such as \"127.0.0.1:4051\"";

    /// <summary>
    /// The host in the form that Akka.Remote and URLs use. A name is in lower case. An IPv6 address has its shortest form, in brackets. An IPv4 address that is
    /// written as IPv6 becomes IPv4. A zone such as <c>%eth0</c> becomes its number on this machine.
    /// </summary>
    public string Host { get; init => field = Canonical(value); } = Canonical(Host);

    /// <summary>True for addresses that only this machine can reach.</summary>
    public bool IsLoopback => Host == "localhost" || (IPAddress.TryParse(Host, out var ip) && IPAddress.IsLoopback(ip));

    /// <summary>Stands for the address of a node until the Akka cluster has reported it.</summary>
    internal static NodeAddress FromCluster { get; } = new(ReplicationOptions.FromCluster, 0);

    /// <summary>True for <c>0.0.0.0</c> and <c>::</c>, where a program can listen but not connect.</summary>
    internal bool IsWildcard => IPAddress.TryParse(Host, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any));

    /// <summary>The IP address and port to listen on. <c>localhost</c> is 127.0.0.1. Other names are looked up, and an IPv4 address is preferred, as in Akka.Remote.</summary>
    /// <exception cref="SocketException">The name is not known.</exception>
    public IPEndPoint EndPoint => new(
        Host == "localhost" ? IPAddress.Loopback : IPAddress.TryParse(Host, out var ip) ? ip : Dns.GetHostAddresses(Host).OrderBy(a => a.AddressFamily is AddressFamily.InterNetworkV6).First(), Port);

    /// <summary>True when a program could listen on this address now. The test binds the port but does not listen, so it does not disturb other programs.</summary>
    /// <param name="error">Why not, for example because another process has the port. Otherwise empty.</param>
    public bool CanListen(out string error)
    {
        try
        {
            using var socket = new Socket(EndPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(EndPoint);
            error = "";
            return true;
        }
        catch (SocketException e)
        {
            error = e.Message;
            return false;
        }
    }

    /// <summary>Reads <c>host:port</c>.</summary>
    public static bool TryParse(string text, out NodeAddress address) => TryParse(text, out address, out _);

    /// <summary>Reads <c>host:port</c>.</summary>
    /// <param name="text">An IPv6 address must be in brackets if it could be read in two ways.</param>
    /// <param name="address">The address.</param>
    /// <param name="error">What is wrong and what would be right. A message puts it after the text. Empty when the text is correct.</param>
    public static bool TryParse(string text, out NodeAddress address, out string error)
    {
        ArgumentNullException.ThrowIfNull(text);
        address = default;
        text = text.Trim();
        var colon = text.LastIndexOf(':');
        if (text.Contains("://", StringComparison.Ordinal))
            error = Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Port: > 0, Host.Length: > 0 } ? $"is a URL: write {new NodeAddress(url.Host, url.Port)}" : $"is a URL: {Form}";
        else if (text.Contains(':', StringComparison.Ordinal) && text[0] != '[' && IPAddress.TryParse(text, out _))
            error = "is an IPv6 address without a port: write the address in brackets, then the port, such as \"[::1]:4051\"";
        else if (colon < 1 || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port is < 1 or > 65_535)
            error = $"is not an address: {Form}";
        else if (TryParseHost(text[..colon], out var host, out error))
            address = new NodeAddress(host, port);
        return error.Length == 0;
    }

    /// <summary>Reads a host alone: a name, or an IP address with or without brackets.</summary>
    /// <param name="text">Such as <c>::1</c>.</param>
    /// <param name="host">As <see cref="Host"/>.</param>
    /// <param name="error">As that of <see cref="TryParse(string, out NodeAddress, out string)"/>.</param>
    public static bool TryParseHost(string text, out string host, out string error)
    {
        ArgumentNullException.ThrowIfNull(text);
        host = Canonical(text.Trim());
        error = Uri.CheckHostName(host) is not UriHostNameType.Unknown ? ""
            : TryParse(text, out var address, out _) ? $"has a port: write {address.Host} alone"
            : "is not a host: write an IP address or a host name alone, such as 127.0.0.1 or ::1";
        return error.Length == 0;
    }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

    private static string Canonical(string host)
    {
        // Brackets may also enclose an IPv4 address, so that one template fits both families.
        if (host is ['[', .. var inner, ']'] && Uri.CheckHostName(inner) is UriHostNameType.IPv4)
            host = inner;

        // .NET reads a port after the brackets as a part of the address.
        if ((host.StartsWith('[') && !host.EndsWith(']')) || !IPAddress.TryParse(host, out var ip))
            return host.ToLowerInvariant();
        if (ip.IsIPv4MappedToIPv6)
            ip = ip.MapToIPv4();
        return ip.AddressFamily is AddressFamily.InterNetworkV6 ? $"[{ip}]" : ip.ToString();
    }
}
