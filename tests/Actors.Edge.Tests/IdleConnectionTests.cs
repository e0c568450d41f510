using Actors.Edge.Fetching;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Edge.Tests;

public sealed class IdleConnectionTests
{
    [Fact]
    public async Task Below_a_second_no_connection_is_used_twice()
    {
        await using var edge = await TestEdge.StartAsync("preset = application, cache = off, origin-idle-time = 500 ms");
        edge.Origin = context =>
        {
            context.Response.ContentLength = context.Connection.Id.Length;
            return context.Response.WriteAsync(context.Connection.Id);
        };

        Assert.NotEqual(await edge.GetAsync("/"), await edge.GetAsync("/"));
    }

    [Fact, Gate]
    public async Task The_edge_closes_an_idle_connection_itself()
    {
        await using var edge = await TestEdge.StartAsync("preset = application, origin-idle-time = 1 s");
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        edge.Origin = context =>
        {
            context.Features.GetRequiredFeature<IConnectionLifetimeFeature>().ConnectionClosed.Register(closed.SetResult);
            return Task.CompletedTask;
        };

        using var response = await edge.SendAsync("POST", "/order", content: null);

        Assert.True(response.IsSuccessStatusCode);
        await closed.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Theory]
    [InlineData(HttpRequestError.ResponseEnded, true, true)]
    [InlineData(HttpRequestError.ResponseEnded, false, false)]
    [InlineData(HttpRequestError.ConnectionError, true, false)]
    public void The_log_names_the_setting_when_a_write_meets_a_closing_connection(HttpRequestError error, bool isWrite, bool isNamed) =>
        Assert.Equal(
            isNamed, Blame.Describe(new HttpRequestException(error), isWrite).Contains("origin-idle-time", StringComparison.Ordinal));
}
