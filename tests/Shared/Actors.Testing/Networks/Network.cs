using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Actors.Testing;

/// <summary>A network that exists only in this kernel: a namespace for each node, joined by a bridge in a namespace of its own (the hub) or by a <see cref="PacketRelay"/>.</summary>
/// <remarks>What is cut is the link itself. Needs root and ip(8); nothing of it shows in the machine's own network. Another process may be handed the record, to cut and heal.</remarks>
/// <param name="Prefix">Begins the names of its namespaces.</param>
/// <param name="Count">How many nodes there are; their numbers begin at 1.</param>
internal sealed record Network(string Prefix, int Count) : IDisposable
{
    /// <summary>The address of the hub, for a client that reaches every node.</summary>
    public static readonly string HubAddress = Address(HubNumber);

    private const int HubNumber = 254;
    private const string Bridge = "br0";
    private const string Island = "br1";
    private const string NodeLink = "eth0";

    /// <summary>A prefix for a process that has one network at a time.</summary>
    public static string OfThisProcess { get; } = string.Create(CultureInfo.InvariantCulture, $"actors-{Environment.ProcessId}");

    /// <summary>Makes a network.</summary>
    /// <param name="prefix">See <see cref="Prefix"/>.</param>
    /// <param name="count">See <see cref="Count"/>.</param>
    /// <param name="relay">What carries the packets in place of a bridge; such a network cannot be cut.</param>
    /// <exception cref="IOException">The caller is not root, or ip(8) fails; nothing is left behind.</exception>
    public static Network Create(string prefix, int count, PacketRelay? relay = null)
    {
        if (!Environment.IsPrivilegedProcess)
            throw new IOException("network namespaces may be made only by root");
        var network = new Network(prefix, count);
        try
        {
            network.Make(relay);
            return network;
        }
        catch
        {
            network.Dispose();
            throw;
        }
    }

    /// <summary>The namespace with the bridge.</summary>
    public string Hub => $"{Prefix}-hub";

    /// <summary>The namespace of a node.</summary>
    public string Namespace(int node) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}-n{node}");

    /// <summary>The address of a node, reachable from the others.</summary>
    public static string Address(int node) => string.Create(CultureInfo.InvariantCulture, $"10.77.0.{node}");

    /// <summary>Takes a node off the bridge: its own link stays up and its packets vanish, as when a switch fails.</summary>
    public void Cut(int node) => Ip($"-n {Hub} link set {HubLink(node)} nomaster");

    /// <summary>Cuts nodes off from all others, but not from each other, as when the line to a region breaks. Only one such group at a time.</summary>
    public void CutOff(IEnumerable<int> nodes)
    {
        foreach (var node in nodes)
            Ip($"-n {Hub} link set {HubLink(node)} master {Island}");
    }

    /// <summary>Undoes <see cref="Cut"/> or <see cref="CutOff"/>.</summary>
    public void Heal(int node) => Ip($"-n {Hub} link set {HubLink(node)} master {Bridge}");

    /// <summary>Lets the packets between two nodes vanish. Both still reach all others.</summary>
    public void CutLink(int one, int other)
    {
        const string Nobody = "02:00:00:00:00:00";
        foreach (var (from, to) in new[] { (one, other), (other, one) })
            Ip($"-n {Namespace(from)} neighbour replace {Address(to)} dev {NodeLink} lladdr {Nobody} nud permanent");
    }

    /// <summary>Undoes <see cref="CutLink"/>.</summary>
    public void HealLink(int one, int other)
    {
        foreach (var (from, to) in new[] { (one, other), (other, one) })
            Ip($"-n {Namespace(from)} neighbour delete {Address(to)} dev {NodeLink}");
    }

    /// <summary>Sends the first node's packets for 127.0.0.1 through the relay, which finds that node by the last byte.</summary>
    public void RelayLoopback()
    {
        const string Settings = $"/proc/sys/net/ipv4/conf/{NodeLink}";
        var name = Namespace(1);
        Ip($"netns exec {name} sh -c \"echo 1 >{Settings}/route_localnet && echo 1 >{Settings}/accept_local\"");
        Ip($"-n {name} link set {NodeLink} mtu 60000 txqueuelen 5000");
        Ip($"-n {name} route add 127.0.0.1 dev {NodeLink} src 127.0.0.1 table 9");
        Ip($"-n {name} rule add pref 9 iif lo to 127.0.0.1 table 9");
        Ip($"-n {name} rule add pref 10 table local");
        Ip($"-n {name} rule del pref 0");
    }

    /// <summary>Bytes that a node has sent to others so far, with all headers.</summary>
    public long BytesSent(int node)
    {
        using var links = JsonDocument.Parse(Ip($"-n {Namespace(node)} -j -s link show {NodeLink}"));
        return links.RootElement[0].GetProperty("stats64").GetProperty("tx").GetProperty("bytes").GetInt64();
    }

    /// <summary>Removes what of it exists; links and addresses go with their namespaces.</summary>
    public void Dispose()
    {
        foreach (var line in Ip("netns list").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var name = line.Split(' ')[0];
            if (name.StartsWith($"{Prefix}-", StringComparison.Ordinal))
                Ip($"netns del {name}");
        }
    }

    private static string HubLink(int node) => string.Create(CultureInfo.InvariantCulture, $"v{node}");

    private void Make(PacketRelay? relay)
    {
        Ip($"netns add {Hub}");
        Ip($"-n {Hub} link set lo up");
        Ip($"-n {Hub} link add {Bridge} type bridge");
        relay?.Join(HubNumber, Hub, NodeLink);
        var hubLink = relay is null ? Bridge : NodeLink;
        Ip($"-n {Hub} addr add {HubAddress}/24 dev {hubLink}");
        Ip($"-n {Hub} link set {hubLink} up");
        Ip($"-n {Hub} link add {Island} type bridge");
        Ip($"-n {Hub} link set {Island} up");
        for (var node = 1; node <= Count; node++)
        {
            var name = Namespace(node);
            Ip($"netns add {name}");
            Ip($"-n {name} link set lo up");
            if (relay is null)
            {
                Ip($"-n {name} link add {NodeLink} type veth peer name {HubLink(node)} netns {Hub}");
                Ip($"-n {Hub} link set {HubLink(node)} master {Bridge} up");
            }
            else
            {
                relay.Join(node, name, NodeLink);
            }

            Ip($"-n {name} addr add {Address(node)}/24 dev {NodeLink}");
            Ip($"-n {name} link set {NodeLink} up");
        }
    }

    private static string Ip(string arguments)
    {
        var start = new ProcessStartInfo("ip", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        var ip = Process.RunAndCaptureText(start);
        return ip.ExitStatus.ExitCode == 0 ? ip.StandardOutput : throw new IOException($"ip {arguments}: {ip.StandardError.Trim()}");
    }
}
