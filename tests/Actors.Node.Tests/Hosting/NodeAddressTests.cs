using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Replication.KeyValue;
using Akka.Actor;
using Akka.Configuration;
using CsCheck;

namespace Actors.Tests.HostingTests;

public class NodeAddressTests
{
    private static readonly Gen<IPAddress> Ip = Gen.OneOf(
        Gen.Byte.Array[4].Select(bytes => new IPAddress(bytes)),
        Gen.Byte.Array[16].Select(bytes => new IPAddress(bytes)),
        Gen.Select(Gen.Byte.Array[16], Gen.Int[0, 14], Gen.Int[1, 16]).Select((bytes, from, count) =>
        {
            bytes.AsSpan(from, Math.Min(count, 16 - from)).Clear();      // a run that may be written as ::
            return new IPAddress(bytes);
        }));

    private static readonly Gen<string> Name = Gen.String[Gen.Char["abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"], 1, 10].Array[1, 3].Select(labels => string.Join('.', labels));

    private static readonly Gen<int> Port = Gen.Int[1, 65_535];

    [Fact]
    public void Every_spelling_of_an_IP_address_is_the_same_address() => Gen.Select(Ip, Port).Sample((ip, port) =>
    {
        var expected = new NodeAddress(ip.ToString(), port);
        foreach (var spelling in Spellings(ip))
        {
            Assert.Equal(expected, new NodeAddress(spelling, port));
            Assert.True(NodeAddress.TryParseHost(spelling, out var host, out var error), error);
            Assert.Equal(expected.Host, host);
            var text = spelling.Contains(':', StringComparison.Ordinal) ? $"[{spelling}]:{port}" : $"{spelling}:{port}";
            Assert.True(NodeAddress.TryParse(text, out var address, out error), $"{text} {error}");
            Assert.Equal(expected, address);
        }
    });

    [Fact]
    public void An_address_can_be_read_back_from_its_text() => Gen.Select(Ip, Port).Sample((ip, port) =>
    {
        var address = new NodeAddress(ip.ToString(), port);

        Assert.True(NodeAddress.TryParse(address.ToString(), out var again));
        Assert.Equal(address, again);
        Assert.Equal(new IPEndPoint(ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip, port), address.EndPoint);
        Assert.Equal(address.ToString(), new Uri($"http://{address}/").GetComponents(UriComponents.HostAndPort | UriComponents.StrongPort, UriFormat.UriEscaped));
    });

    [Fact]
    public void The_case_of_a_host_name_does_not_matter() => Gen.Select(Name, Port).Sample((name, port) =>
    {
        Assert.True(NodeAddress.TryParse($"{name}:{port}", out var address));
        Assert.Equal(new NodeAddress(name.ToUpperInvariant(), port), address);
        Assert.Equal(new Address("akka.tcp", "demo", name, port).Host, address.Host);
    });

    [Fact]
    public void Invalid_addresses_are_refused_in_one_line() => Gen.String[Gen.Char["0123456789abcxyz:.[]/%- "], 0, 20].Sample(text =>
    {
        if (NodeAddress.TryParse(text, out var address, out var error))
            Assert.True(NodeAddress.TryParse(address.ToString(), out var again) && again == address, $"'{text}' became {address}");
        else
            Assert.True(error.Length > 0 && !error.Contains('\n', StringComparison.Ordinal), text);
    });

    [Theory]
    [InlineData("localhost:4051", "localhost:4051")]
    [InlineData("N1.Example.COM:4051", "n1.example.com:4051")]
    [InlineData("node_1:4051", "node_1:4051")]
    [InlineData(" 10.0.0.1:4051 ", "10.0.0.1:4051")]
    [InlineData("[10.0.0.1]:4051", "10.0.0.1:4051")]
    [InlineData("[::1]:4051", "[::1]:4051")]
    [InlineData("0:0:0:0:0:0:0:1:4051", "[::1]:4051")]
    [InlineData("[0:0:0:0:0:0:0:1]:4051", "[::1]:4051")]
    [InlineData("[2001:DB8::00A1]:4051", "[2001:db8::a1]:4051")]
    [InlineData("[::ffff:127.0.0.1]:4051", "127.0.0.1:4051")]
    [InlineData("[fe80::1%lo]:4051", "[fe80::1%1]:4051")]
    public void An_address_has_one_form(string text, string form)
    {
        Assert.True(NodeAddress.TryParse(text, out var address, out var error), error);
        Assert.Equal(form, address.ToString());
    }

    [Theory]
    [InlineData("::1", "is an IPv6 address without a port: write the address in brackets, then the port")]
    [InlineData("::1:4051", "is an IPv6 address without a port: write the address in brackets, then the port")]
    [InlineData("[::1]", "is not an address: write host:port")]
    [InlineData("http://N1:4051/", "is a URL: write n1:4051")]
    [InlineData("akka.tcp://demo@[::1]:4051", "is a URL: write [::1]:4051")]
    [InlineData("10.0.0.1", "is not an address: write host:port")]
    [InlineData("10.0.0.1:0", "is not an address: write host:port")]
    [InlineData("two words:4051", "is not a host: write an IP address or a host name alone")]
    public void An_error_about_an_address_shows_the_right_form(string text, string error)
    {
        Assert.False(NodeAddress.TryParse(text, out _, out var actual));
        Assert.StartsWith(error, actual, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.1:8081", "has a port: write 127.0.0.1 alone")]
    [InlineData("[::1]:8081", "has a port: write [::1] alone")]
    [InlineData("http://127.0.0.1", "is not a host: write an IP address or a host name alone")]
    [InlineData("", "is not a host: write an IP address or a host name alone")]
    public void A_host_is_read_without_a_port(string text, string error)
    {
        Assert.False(NodeAddress.TryParseHost(text, out _, out var actual));
        Assert.StartsWith(error, actual, StringComparison.Ordinal);
    }

    [Fact]
    public void A_zone_in_the_address_of_a_node_causes_a_warning()
    {
        var options = new ReplicationOptions { Cluster = "demo", Node = "n1", DataDirectory = "data/n1", Insecure = true, Nodes = { ["n1"] = "[fe80::1%lo]:4051" } };
        options.AddGroup("default", () => new KeyValueMachine());

        Assert.StartsWith("actors.nodes.n1 = [fe80::1%1]:4051: the number after % is a network interface of this machine", options.Warning, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("::1")]
    [InlineData("0:0:0:0:0:0:0:1")]
    [InlineData("::ffff:127.0.0.1")]
    [InlineData("LocalHost")]
    public async Task Akka_listens_on_the_address_and_uses_the_same_spelling(string host)
    {
        var address = new NodeAddress(host, Ports.Free());
        Skip.IfNot(Socket.OSSupportsIPv6 || address.EndPoint.AddressFamily is AddressFamily.InterNetwork);
        using var system = ActorSystem.Create("demo", ConfigurationFactory.ParseString(
            $$"""akka { actor.provider = remote, loglevel = OFF, remote.dot-netty.tcp { hostname = "{{address.Host}}", port = {{address.Port}} } }"""));

        var own = ((ExtendedActorSystem)system).Provider.DefaultAddress;

        Assert.Equal((address.Host, (int?)address.Port), (own.Host, own.Port));
        await system.Terminate();
    }

    private static IEnumerable<string> Spellings(IPAddress ip)
    {
        yield return ip.ToString();
        if (ip.AddressFamily is AddressFamily.InterNetwork)
        {
            yield return $"::ffff:{ip}";
            yield break;
        }

        var groups = ip.GetAddressBytes().Chunk(2).Select(pair => pair[0] << 8 | pair[1]).ToArray();
        yield return string.Join(':', groups.Select(group => $"{group:x}"));
        yield return string.Join(':', groups.Select(group => $"{group:X4}"));
    }
}
