using System.Net;
using System.Text;
using Actors.Edge.Settings;
using Actors.Node.Commands;
using ARSoft.Tools.Net;

namespace Actors.Node.Network;

/// <summary>A server to which the network's domain is delegated.</summary>
/// <param name="Addresses">Only a name inside the domain has some.</param>
internal sealed record NameServer(DomainName Name, IReadOnlyList<IPAddress> Addresses)
{
    /// <summary>Reads <c>NAME</c> or <c>NAME=ADDRESS,ADDRESS</c>.</summary>
    public static NameServer Parse(string text, string domain)
    {
        var parts = text.Split('=', 2);
        if (!Ascii.IsValid(parts[0]) || Uri.CheckHostName(parts[0]) is not UriHostNameType.Dns
            || !DomainName.TryParse(parts[0], out var name))
            throw Fault($"write a host name, such as ns1.example.com or ns1.{domain}=192.0.2.53");
        IPAddress[] addresses = [.. parts.Skip(1).SelectMany(list => list.Split(',')).Select(word =>
            EdgeHosts.Publishable(word) ?? throw Fault($"'{word}' is not the IP address of a machine, such as 192.0.2.53"))];
        return (name!.IsEqualOrSubDomainOf(DomainName.Parse(domain)), addresses.Length) switch
        {
            (true, 0) => throw Fault($"a name in {domain} needs its addresses: write such as {text}=192.0.2.53,2001:db8::53"),
            (false, > 0) => throw Fault($"a name outside {domain} has its addresses in its own zone: write {parts[0]} alone"),
            _ => new NameServer(name, addresses),
        };

        CommandException Fault(string reason) => new(ExitCode.Usage, $"--name-server {text}: {reason}");
    }
}
