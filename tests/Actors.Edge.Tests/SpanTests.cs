namespace Actors.Edge.Tests;

/// <summary>An edge in an application that records all spans.</summary>
public sealed class SpanTests : IDisposable
{
    private const string Server = "Microsoft.AspNetCore";

    private readonly RecordedTrace _trace = new();

    public void Dispose() => _trace.Dispose();

    [Theory]
    [InlineData("GET")]
    [InlineData("POST")]
    public async Task No_span_of_an_edge_has_the_URL_of_a_viewer(string method)
    {
        await using var edge = await TestEdge.StartAsync("methods = all");

        var answer = await edge.HeadersAsync(method, "/ann?token=ann", $"traceparent: {_trace.Parent}");

        Assert.StartsWith("200", answer, StringComparison.Ordinal);
        var ofEdge = Assert.Single(await _trace.SpansAsync(Server, 2), span => span.Contains("site.test", StringComparison.Ordinal));
        string[] spans = [ofEdge, .. await _trace.SpansAsync("Actors.HttpCache", 1), .. await _trace.SpansAsync("System.Net.Http", 1)];
        Assert.All(spans, span => Assert.DoesNotContain("ann", span, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/own", "site.test")]
    [InlineData("/unknown", "other.test")]
    public async Task A_request_for_the_application_keeps_its_URL(string path, string host)
    {
        await using var edge = await TestEdge.StartAsync("");

        await edge.GetAsync($"{path}?page=2", $"traceparent: {_trace.Parent}", $"Host: {host}");

        var span = Assert.Single(await _trace.SpansAsync(Server, 1));
        Assert.Contains($"[url.path, {path}][url.query, page=2]", span, StringComparison.Ordinal);
    }
}
