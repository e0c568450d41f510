using System.Text.Json.Nodes;
using Actors.HttpCache.Telemetry;
using Akka.Configuration;
using CsCheck;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Edge.Tests;

public sealed class AccessLogTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("access-log-");

    private string Log => Path.Combine(_folder.FullName, "log");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(5)]
    [InlineData(200_000)]
    public async Task Misses_and_hits_have_the_same_line_with_escaped_text_and_without_signatures(int size)
    {
        await using (var edge = await TestEdge.StartAsync($"access-log.file = \"{Log.Escaped()}\", default-time = 1 h"))
        {
            edge.Origin = context => context.Response.WriteAsync(new string('x', size));
            for (var i = 0; i < 3; i++)
                await edge.GetAsync("/a?Policy=p&b=1&Signature=s", "User-Agent: a\"b\\", "Referer: http://site.test/?to=%3FSignature%3Ds");
        }

        var line = $"\"GET /a?b=1 HTTP/1.1\" 200 {size} \"http://site.test/\" \"a\\x22b\\x5C\"";
        Assert.Equal([line, line, line], File.ReadLines(Log).Select(each => each.Split(" +0000] ")[1]));
    }

    [Fact]
    public async Task A_refusal_is_logged_with_the_viewer_behind_the_balancer()
    {
        var settings = $"access-log {{ file = \"{Log.Escaped()}\", format = json }}\ntrusted-proxies = [\"127.0.0.1\"], https-only = on";
        await using (var edge = await TestEdge.StartAsync(settings))
            await edge.GetAsync("/a", "X-Forwarded-For: 192.0.2.7");

        var line = JsonNode.Parse(Assert.Single(File.ReadLines(Log)))!;
        Assert.Equal("192.0.2.7 site.test /a", $"{line["address"]} {line["host"]} {line["target"]}");
        Assert.InRange((int)line["status"]!, 301, 308);
    }

    [Fact]
    public void Any_bytes_make_one_line_with_the_same_fields() => Gen.Byte.Array[0, 5000].Sample(text =>
    {
        var line = new AccessLine { Address = text, Host = text, Method = text, Target = text, Referer = text, Agent = text };
        var buffer = new byte[AccessLine.MaxLength];
        Assert.Equal(12, JsonNode.Parse(buffer.AsSpan(0, line.WriteJson(buffer, text)))!.AsObject().Count);
        var combined = buffer.AsSpan(0, line.WriteCombined(buffer, text));
        Assert.Equal((6, combined.Length - 1), (combined.Count((byte)'"'), combined.IndexOfAnyExceptInRange((byte)' ', (byte)'~')));
    });

    [Fact]
    public void Lines_that_cannot_be_written_are_counted()
    {
        var file = new LogFile(_folder.FullName, NullLogger.Instance);
        for (var i = 0; i < 500_000; i++)
            file.Add("a line for a folder\n"u8);
        file.Dispose();
        Assert.Equal(500_000, file.Dropped);
    }

    [Theory]
    [InlineData("format = json", "edge.access-log.file")]
    [InlineData("file = \"no/such/log\"", "edge.access-log.file")]
    [InlineData("file = log, format = xml", "edge.access-log.format")]
    public void A_wrong_setting_is_named(string settings, string key) => Assert.StartsWith(
        key,
        Assert.Throws<ConfigurationException>(
            () => new ServiceCollection().AddEdge(TestEdge.ConfigOf($"access-log {{ {settings} }}"))).Message,
        StringComparison.Ordinal);
}
