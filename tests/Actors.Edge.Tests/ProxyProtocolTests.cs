using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.Edge.Hosting;
using Actors.Edge.Settings;
using CsCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Tests;

public sealed class ProxyProtocolTests
{
    private const string Binary = "\r\n\r\n\0\r\nQUIT\n";
    private const string Line = "PROXY TCP4 192.0.2.7 192.0.2.1 4000 80\r\n";

    private static readonly string[] Starts = [Binary + "!\u0011\0", Binary + "!!\0", Binary, "PROXY "];

    [Theory]
    [InlineData("127.0.0.1", Line, "viewer 192.0.2.7")]
    [InlineData("127.0.0.1", "PROXY TCP6 2001:db8::7 2001:db8::1 4000 80\r\n", "viewer 2001:db8::7")]
    [InlineData("127.0.0.1", "PROXY UNKNOWN\r\n", "viewer 0.0.0.0")]
    [InlineData("127.0.0.1", "", null)]
    [InlineData("127.0.0.1", "PROXY TCP4 nobody 192.0.2.1 4000 80\r\n", null)]
    [InlineData("192.0.2.1", "", "viewer 127.0.0.1")]
    [InlineData("192.0.2.1", Line, "400 Bad Request")]
    public async Task A_trusted_balancer_must_name_the_viewer_and_nobody_else_may(string trusted, string header, string? expected)
    {
        var config = TestEdge.ConfigOf($"proxy-protocol = on, trusted-proxies = [\"{trusted}\"]");
        var settings = SingleEdgeSettings.Read(SingleEdgeSettings.BlockOf(config, [])).Local;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0, listen => listen.UseProxyProtocol(settings)));
        await using var app = builder.Build();
        app.Run(context => context.Response.WriteAsync($"viewer {context.Connection.RemoteIpAddress}"));
        await app.StartAsync();
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, new Uri(app.Urls.Single()).Port);

        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{header}GET / HTTP/1.0\r\n\r\n"));

        using var reader = new StreamReader(client.GetStream());
        var answer = await reader.ReadToEndAsync();
        Assert.True(expected is null ? answer is "" : answer.Contains(expected, StringComparison.Ordinal), answer);
    }

    [Fact]
    public void A_header_is_read_only_when_it_is_whole_and_the_request_behind_it_stays() =>
        Gen.Select(Gen.OneOf(Gen.Byte.Array[4], Gen.Byte.Array[16]), Gen.UShort, Gen.Byte.Array[0, 50], Gen.Bool).Sample(
            (address, port, extra, isText) =>
            {
                var viewer = new IPEndPoint(new IPAddress(address), port);
                var whole = isText ? LineOf(viewer) : BinaryOf(viewer, extra);
                for (var length = 0; length < whole.Length; length++)
                    Assert.Equal(OperationStatus.NeedMoreData, ProxyHeader.Read(whole.AsSpan(0, length), out _));
                Assert.Equal(OperationStatus.Done, ProxyHeader.Read([.. whole, .. extra], out var header));
                Assert.Equal(new ProxyHeader(whole.Length, viewer), header);
            });

    [Fact]
    public void No_header_is_longer_than_its_bytes() =>
        Gen.Select(Gen.Int[0, Starts.Length - 1], Gen.Byte.Array[0, 300]).Sample((start, rest) =>
        {
            byte[] data = [.. Encoding.ASCII.GetBytes(Starts[start]), .. rest];
            return ProxyHeader.Read(data, out var header) is not OperationStatus.Done || header.Length <= data.Length;
        }, iter: 5_000);

    [Fact]
    public void A_health_check_keeps_the_address_of_the_balancer()
    {
        Assert.Equal(OperationStatus.Done, ProxyHeader.Read(Encoding.ASCII.GetBytes(Binary + " \0\0\0"), out var header));
        Assert.Equal(new ProxyHeader(16, null), header);
    }

    private static byte[] LineOf(IPEndPoint viewer) => Encoding.ASCII.GetBytes(
        $"PROXY TCP{(viewer.AddressFamily is AddressFamily.InterNetwork ? 4 : 6)} {viewer.Address} {viewer.Address} {viewer.Port} 80\r\n");

    private static byte[] BinaryOf(IPEndPoint viewer, byte[] extensions)
    {
        var address = viewer.Address.GetAddressBytes();
        byte[] body = [.. address, .. new byte[address.Length], (byte)(viewer.Port >> 8), (byte)viewer.Port, 0, 80, .. extensions];
        return [.. Encoding.ASCII.GetBytes(Binary), 0x21, (byte)(address.Length == 4 ? 0x11 : 0x21), 0, (byte)body.Length, .. body];
    }
}
