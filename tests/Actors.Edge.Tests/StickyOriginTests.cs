using System.Net;
using Actors.Edge.Simulation;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Edge.Tests;

public sealed class StickyOriginTests
{
    private const string Three =
        """preset = application, sticky-cookie = at, shield = us, origin = ["http://o0", "http://o1", "http://o2"]""";

    [Fact]
    public void A_viewer_keeps_its_origin_at_each_edge_and_the_origin_never_sees_the_cookie()
    {
        using var network = new TestNetwork(Three);
        for (var viewer = 0; viewer < 10; viewer++)
        {
            network.Asked.Clear();
            var cookie = Send(network, "e1", "GET", $"/{viewer}", "id=7")!;
            foreach (var edge in TestNetwork.Edges)
                Assert.All(["GET", "POST"], method => Assert.Null(Send(network, edge, method, $"/{viewer}", $"{cookie}; id=7")));
            Assert.Equal(Enumerable.Repeat($"o{cookie[^1]} id=7", 11),
                network.Asked.Select(each => $"{each.Origin} {each.Header("Cookie")}"));
        }
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("POST")]
    public void A_viewer_moves_when_its_origin_is_dead(string method)
    {
        using var network = new TestNetwork(Three);
        network.Origin = (asked, response) => response.StatusCode =
            asked.Origin == "o1" ? throw new HttpRequestException(HttpRequestError.ConnectionError) : HttpStatusCode.OK;
        foreach (var edge in TestNetwork.Edges.Concat(TestNetwork.Edges))
        {
            var cookie = Send(network, edge, method, "/a", "at=1");
            Assert.Matches("^at=[02]$", cookie);
            Assert.Equal($"o{cookie![^1]}", network.Asked[^1].Origin);
        }
    }

    [Fact]
    public void One_error_of_its_origin_does_not_move_a_viewer()
    {
        using var network = new TestNetwork(Three);
        network.Origin = (asked, response) =>
            response.StatusCode = asked.Origin == "o1" ? HttpStatusCode.InternalServerError : HttpStatusCode.OK;
        Assert.Null(Send(network, "e1", "GET", "/a", "at=1"));
        Assert.Equal(2, network.Asked.Count);
    }

    [Theory, Gate]
    [InlineData("at=3")]
    [InlineData("at=-1")]
    [InlineData("at=99999999999")]
    [InlineData("at=")]
    [InlineData("at")]
    public void A_cookie_that_names_no_origin_is_replaced(string cookie)
    {
        using var network = new TestNetwork(Three);
        Assert.Matches("^at=[012]$", Send(network, "e1", "GET", "/a", cookie));
    }

    [Fact]
    public void A_cookie_does_not_choose_the_second_origin_while_the_first_one_works()
    {
        using var network = new TestNetwork("preset = application, sticky-cookie = at, second-origin = \"http://second\"");
        Assert.Equal("at=0", Send(network, "e1", "GET", "/a", "at=1"));
        Assert.Equal("at=0", Send(network, "e1", "POST", "/a", "at=1"));
    }

    [Fact]
    public void Viewers_of_different_origins_share_a_copy_that_has_no_cookie()
    {
        using var network = new TestNetwork(Three + ", default-time = 1 h");
        Assert.NotNull(Send(network, "e1", "GET", "/a", null));
        foreach (var edge in TestNetwork.Edges)
            Assert.All(["at=0", "at=1", null], cookie => Assert.Null(Send(network, edge, "GET", "/a", cookie)));
        Assert.Single(network.Asked);
    }

    [Fact]
    public async Task A_single_edge_sets_the_cookie_beside_those_of_the_origin_but_not_with_a_file_that_has_a_lifetime()
    {
        using var closed = new ClosedPort();
        await using var edge = await TestEdge.StartAsync($"sticky-cookie = at, origin = [\"{closed.Url}\", \"ORIGIN\"]");
        edge.Origin = context =>
        {
            if (context.Request.Path == "/file")
                context.Response.Headers.CacheControl = "max-age=60";
            else
                context.Response.Headers.SetCookie = new(["at=0", "id=7"]);
            return Task.CompletedTask;
        };
        using var page = await edge.SendAsync("GET", "/page", null, "Cookie: at=0");
        Assert.Equal(["id=7", "at=1; Path=/; HttpOnly; SameSite=Lax"], page.Headers.GetValues("Set-Cookie"));
        Assert.DoesNotContain("Set-Cookie", await edge.HeadersAsync("GET", "/file"));
    }

    /// <returns>The cookie that the viewer gets.</returns>
    private static string? Send(TestNetwork network, string edge, string method, string target, string? cookie)
    {
        network.OtherVersion = context => WithCallbacksAsync(context, network[context.Request.Host.Host].Edge!.ServePeerAsync);
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{TestNetwork.Host}{target}");
        if (cookie is not null)
            request.Headers.TryAddWithoutValidation("Cookie", cookie);
        var response = network.Run(
            edge, host => SimLinks.ServeAsync(request, context => WithCallbacksAsync(context, host.Edge!.ServeViewerAsync)));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return response.Headers.TryGetValues("Set-Cookie", out var lines) ? lines.Single().Split(';')[0] : null;
    }

    /// <summary>The simulated server does not run the callbacks of a response.</summary>
    private static async Task WithCallbacksAsync(HttpContext context, RequestDelegate serve)
    {
        var response = new Response();
        context.Features.Set<IHttpResponseFeature>(response);
        await serve(context);
        while (response.Callbacks.TryPop(out var callback))
            await callback();
    }

    private sealed class Response : HttpResponseFeature
    {
        public Stack<Func<Task>> Callbacks { get; } = [];

        public override void OnStarting(Func<object, Task> callback, object state) => Callbacks.Push(() => callback(state));
    }
}
