using System.Diagnostics;
using System.Net;
using Actors.Membership;
using Actors.Node;

namespace Actors.Tests.NodeTests;

public sealed class TelemetryTests
{
    [Theory]
    [InlineData("", "/v1/traces")]
    [InlineData("/", "/v1/traces")]
    [InlineData("/custom/v1/traces", "/custom/v1/traces")]
    [InlineData("/custom", "/custom/v1/traces")]
    [InlineData("/custom/", "/custom/v1/traces")]
    [InlineData("/custom/v1/traces?tenant=a%2Fb", "/custom/v1/traces?tenant=a%2Fb")]
    public async Task Traces_are_posted_under_the_path_of_the_collector(string path, string posted)
    {
        using var collector = new HttpListener();
        var url = $"http://127.0.0.1:{Ports.Free()}";
        collector.Prefixes.Add(url + "/");
        collector.Start();
        var request = TakeAsync(collector);
        using (Telemetry.CreateTracer(new NodeId("n1"), new Uri(url + path), share: 1))
        using (var source = new ActivitySource("Actors"))
            source.StartActivity("a write")!.Dispose();

        Assert.Equal($"POST {posted}", await request);
    }

    private static async Task<string> TakeAsync(HttpListener collector)
    {
        var context = await collector.GetContextAsync();
        context.Response.Close();
        return $"{context.Request.HttpMethod} {context.Request.RawUrl}";
    }
}
